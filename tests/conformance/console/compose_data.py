# SPDX-License-Identifier: GPL-3.0-or-later
"""No ordinary action loses the data of a Compose project, or repeats or ends one of its services."""
import json
import os
import shutil
import tempfile

import sample_images
from compose import ComposeCase
from kube_case import condition, is_ready, manifest
from qdtest import main, proves, wait_for

IDLE = {"image": "busybox", "command": ["sh", "-c", "trap 'exit 0' TERM; sleep 1000 & wait"], "stop_grace_period": "2s"}
SERVER = {**IDLE, "restart": "always"}
DATABASE = {**SERVER, "image": "withvol", "environment": {"V": "${V:-1}"}}


class DataCase(ComposeCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.import_images(sample_images.from_layers("withvol:latest", [sample_images.base_layer()],
                                                    {"Volumes": {"/db": {}}}))

    def project(self, name: str, volumes: dict | None = None, **services: dict) -> None:
        self.ns = name
        self.write({"compose.yaml": json.dumps({"name": name, "services": services, "volumes": volumes or {}})})

    def names(self, kind: str = "PersistentVolumeClaim") -> list[str]:
        return [each["metadata"]["name"] for each in self.api.list(kind, self.ns)]

    def pods(self, service: str, count: int = 1, predicate=is_ready) -> list[dict]:
        return self.wait_pods(f"app.kubernetes.io/component={service}", count, predicate, self.ns, 90)

    def shell(self, service: str, script: str, count: int = 1) -> str:
        """The sorted outputs of the service's pods."""
        return "".join(sorted(
            self.kubectl("-n", self.ns, "exec", pod["metadata"]["name"], "--", "sh", "-ec", script).stdout
            for pod in self.pods(service, count)))


class OneNode(DataCase):
    @proves("APP3")
    def test_down_keeps_external_volumes_directories_and_secrets(self) -> None:
        self.project("external", {"keep": {"external": "${EXT:-false}"}, "own": None},
                     app={**DATABASE, "volumes": ["keep:/keep", "own:/own", "./photos:/photos"]})
        self.compose("up")
        self.shell("app", "echo 1 | tee /keep/a /photos/a")
        self.compose("down")
        self.assertEqual(self.names("Secret"), ["app-env", "app-words"])
        self.assertIn("replaces its V", self.compose("up", "--dry-run", V="2"))
        self.compose("down", "-v", EXT="true")
        self.assertEqual((self.names(), self.names("Secret")), (["keep", "project-directories"], []))
        self.compose("up")
        self.compose("up", EXT="true")
        self.assertEqual(self.shell("app", "cat /keep/a /photos/a"), "1\n1\n")
        self.write({"compose.yaml": "broken"})
        self.compose("-p", "external", "down")
        self.compose("-p", "external", "down", "-v", "--directories")
        self.assertEqual(self.names(), ["keep"])

    @proves()
    def test_a_directory_of_the_same_name_is_another_project_unless_it_has_moved(self) -> None:
        self.ns = "docker"
        for parent, service in (("a", "wiki"), ("b", "blog"), ("copy", "wiki")):
            self.write({f"{parent}/docker/c.yaml": json.dumps(
                {"services": {service: {**SERVER, "volumes": ["./data:/data"]}}})})
        self.compose("-f", "a/docker/c.yaml", "up")
        self.shell("wiki", "echo page >/data/a")
        for parent in ("b", "copy"):
            for verb in ("up", "down"):
                self.assertIn("a/docker, with the services wiki",
                              self.compose("-f", f"{parent}/docker/c.yaml", verb, status=1))
        shutil.rmtree(os.path.join(self.cluster.dir, "shop/a"))
        self.assertIn("Another project", self.compose("-f", "b/docker/c.yaml", "up", status=1))
        self.assertIn("Deployment/wiki: unchanged", self.compose("-f", "copy/docker/c.yaml", "up"))
        self.assertEqual(self.shell("wiki", "cat /data/a"), "page\n")
        self.compose("-f", "copy/docker/c.yaml", "down")
        self.assertIn("Another project", self.compose("-f", "b/docker/c.yaml", "up", status=1))

    @proves("APP3")
    def test_each_replica_keeps_its_image_volume_which_is_in_backups(self) -> None:
        self.project("replicas", db={**DATABASE, "scale": 2})
        self.assertNotIn("Warning", self.compose("up"))
        written = self.shell("db", "hostname | tee -a /db/a", 2)
        self.compose("up", V="2")
        self.assertEqual(self.shell("db", "cat /db/a", 2), written)
        self.assertEqual(self.names(), ["db.volumes-0", "db.volumes-1"])
        self.write({"password": "correct horse"})
        self.cluster.ctl("backup", "target", self.enterContext(tempfile.TemporaryDirectory()),
                         "--password-file", os.path.join(self.cluster.dir, "shop/password"))
        self.cluster.ctl("backup", "create", timeout=240)
        self.assertIn("replicas/db.volumes-1", self.cluster.items("backup", "list")[0]["volumes"])
        self.compose("down", "-v")

    @proves()
    def test_a_similar_project_from_another_directory_gets_a_warning(self) -> None:
        for parent in ("wiki", "blog"):
            self.write({f"{parent}/site/c.yaml": json.dumps({"services": {"app": SERVER}})})
        self.assertNotIn("was deployed from", self.compose("-f", "wiki/site/c.yaml", "up"))
        self.assertIn("wiki/site. This changes", self.compose("-f", "blog/site/c.yaml", "down"))

    @proves()
    def test_a_surviving_replica_keeps_its_image_volume(self) -> None:
        self.project("survivor", db={**DATABASE, "scale": "${N:-1}"})
        self.compose("up", N="2")
        self.shell("db", "hostname >/db/a", 2)
        first, = [pod["metadata"]["name"] for pod in self.pods("db", 2) if "db.volumes-0" in str(pod["spec"])]
        self.kubectl("-n", self.ns, "annotate", "pod", first, "controller.kubernetes.io/pod-deletion-cost=-1")
        self.compose("up")
        kept = self.shell("db", "cat /db/a")
        self.assertEqual(kept, "survivor-db-2\n")
        self.compose("up", V="2")
        self.assertEqual(self.shell("db", "cat /db/a"), kept)

    def gets_its_claim_late(self, name: str, restarts: int) -> None:
        """A quota leaves the data in the pod's directory, where 0.2 kept it."""
        self.project(name, db=DATABASE)
        self.api.create(manifest("Namespace", name))
        self.api.create(manifest("ResourceQuota", "q", namespace=name, spec={"hard": {"persistentvolumeclaims": "0"}}))
        self.assertIn("VOLUME /db has no claim yet", self.compose("up"))
        self.shell("db", "echo before >/db/a")
        self.api.delete("ResourceQuota", "q", name)
        self.pods("db", 1, lambda pod: condition(pod, "quarterdeck/NeedsClaim").get("status") == "False")
        self.shell("db", "echo after >>/db/a")
        self.assertEqual(self.pods("db")[0]["status"]["containerStatuses"][0]["restartCount"], restarts)
        self.compose("up", V="2")
        self.assertEqual(self.shell("db", "cat /db/a"), "before\nafter\n")

    @proves()
    def test_running_data_moves_into_a_late_claim(self) -> None:
        self.gets_its_claim_late("late", 0)

    @proves()
    def test_running_data_moves_to_another_file_system(self) -> None:
        volumes = os.path.join(self.cluster.dir, "node-1/state/kube/volumes")
        self.cluster.in_node(1, "sh", "-ec", f"mkdir -p {volumes}; mount --bind {volumes} {volumes}")
        self.gets_its_claim_late("copied", 1)


class Disruptions(DataCase):
    WORKERS = 1
    RUNNING = ("app", "db", "tunnel", "retry")

    def assert_intact(self) -> None:
        self.assertEqual(self.shell("app", "cat /data/runs"), "seed\n")
        self.assertEqual(self.shell("db", "cat /db/a"), "row\n")

    @proves("APP4")
    def test_1_a_service_that_succeeds_stays_ended(self) -> None:
        media = os.path.join(self.cluster.dir, "media")
        self.cluster.in_node(2, "sh", "-ec", f"mkdir {media}; mount -t tmpfs none {media}; touch {media}/film")
        self.cluster.ctl("node", "cordon", "node-1")
        self.project("media", {"conf": None}, bare={**SERVER, "volumes": [f"{media}:/m:ro"]},
                     reader={**DATABASE, "volumes": [f"{media}:/m:ro", "conf:/c"]})
        self.assertNotIn("Warning", self.compose("up"))
        self.project("shop", {"data": None}, app={**IDLE, "volumes": ["data:/data"]}, db=DATABASE, tunnel=IDLE,
                     retry={**IDLE, "restart": "on-failure"},
                     seed={**IDLE, "command": "sh -c 'echo seed >>/data/runs'", "volumes": ["data:/data"]})
        self.compose("up")
        self.shell("db", "echo row >/db/a")
        (seed,) = self.pods("seed", 1, lambda pod: pod["status"]["phase"] == "Succeeded")
        self.assertIn("Deployment/seed: Complete", self.compose("up"))
        self.api.delete("Pod", seed["metadata"]["name"], "shop")
        self.assert_intact()

    @proves("APP4")
    def test_2_running_services_survive_a_reboot_and_a_power_cut(self) -> None:
        self.ns = "shop"
        for cut in (False, True):
            def run_of(pod: dict) -> str:
                return pod["status"]["containerStatuses"][0]["containerID"]
            before = {run_of(self.pods(name)[0]) for name in self.RUNNING}
            if cut:
                self.cluster.crash(2)
                self.cluster.start_node(2)
            else:
                self.cluster.in_node(2, "systemctl", "reboot", check=False)
            for name in self.RUNNING:
                self.pods(name, 1, lambda pod: is_ready(pod) and run_of(pod) not in before)
            self.assert_intact()

    @proves()
    def test_3_a_drain_moves_them_except_those_with_data_on_the_node(self) -> None:
        self.ns = "shop"
        self.cluster.ctl("node", "uncordon", "node-1")
        self.cluster.ctl("node", "drain", "node-2", timeout=240)
        for name in self.RUNNING:
            self.pods(name, 1, lambda pod: is_ready(pod) and pod["spec"]["nodeName"] == "node-1")
        self.assert_intact()
        self.assertEqual(len(self.names("Pod")), len(self.RUNNING))
        self.ns = "media"
        wait_for(lambda: [pod["spec"].get("nodeName") for pod in self.api.list("Pod", "media")] == [None] * 2, 60,
                 "the readers wait for their node")
        self.cluster.ctl("node", "uncordon", "node-2")
        self.assertEqual([self.pods(name)[0]["spec"]["nodeName"] for name in ("bare", "reader")], ["node-2"] * 2)

    @proves()
    def test_4_a_reader_joins_the_writer_on_the_chosen_node(self) -> None:
        path = os.path.join(self.cluster.dir, "downloads")
        self.project("pair", writer={**SERVER, "volumes": [f"{path}:/d"], "x-quarterdeck-node": "node-1"},
                     reader={**SERVER, "volumes": [f"{path}:/d:ro"], "depends_on": ["writer"]})
        self.assertIn("downloads is empty on node-1", self.compose("up"))
        self.assertEqual(self.pods("reader")[0]["spec"]["nodeName"], "node-1")

    @proves()
    def test_5_the_trash_restores_the_project_as_it_was(self) -> None:
        self.ns = "shop"
        self.compose("-p", "shop", "down", "-v", "--directories")
        self.assertEqual(self.names(), [])
        self.cluster.ctl("trash", "restore", "shop/shop", timeout=240)
        self.wait_object("Deployment", "seed", lambda seed: seed["status"].get("readyReplicas"), namespace="shop")
        self.pods("seed", 0)
        self.assert_intact()


if __name__ == "__main__":
    main()
