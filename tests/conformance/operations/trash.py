# SPDX-License-Identifier: GPL-3.0-or-later
"""What is deleted comes back from the trash with its objects, Secrets and data."""
import base64
import json
import os
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import sample_images
from kube_case import IDLE, KubeCase, container, manifest, pod, service, workload
from qdtest import SOURCE, main, program, proves, wait_for

PASSWORD = "correct-horse-battery"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


class TrashCase(KubeCase):
    NETWORK = "own"
    HOME = "node-2"

    def setUp(self):
        super().setUp()
        self.ns = self._testMethodName[5:35].replace("_", "-").strip("-")
        self.claim = f"{self.ns}/data-db-0"
        self.api.create(manifest("Namespace", self.ns))

    def deploy(self, password=PASSWORD, script=IDLE):
        """A StatefulSet that logs its password at each start. Returns its objects."""
        main_container = container(script=f"echo $PASSWORD >>/data/log; {script}",
                                   envFrom=[{"secretRef": {"name": "db"}}],
                                   volumeMounts=[{"name": "data", "mountPath": "/data"}])
        objects = [manifest("Secret", "db", namespace=self.ns, stringData={"PASSWORD": password}),
                   service("db", namespace=self.ns, type="NodePort"),
                   workload("StatefulSet", "db", main_container, namespace=self.ns, serviceName="db",
                            pod_spec={"nodeSelector": {"kubernetes.io/hostname": self.HOME}},
                            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}])]
        created = [self.api.create(each) for each in objects]
        self.wait_log(password)
        return created

    def volume(self):
        return next((row for row in self.cluster.items("volume", "list") if row["claim"] == self.claim), None)

    def directory(self):
        row = wait_for(self.volume, 30, "the volume")
        return Path(self.cluster.dir, row["nodeName"], "state", row["directory"])

    def wait_log(self, *lines):
        def has_lines():
            log = self.directory() / "log"
            return log.exists() and log.read_text().split() == list(lines)
        wait_for(has_lines, 40, f"the volume has {lines}")
        return self.wait_ready("db-0", self.ns)

    def entries(self, name):
        return [row for row in self.cluster.items("trash", "list") if row["name"] == name]

    def wait_entry(self, name, state="ready"):
        return wait_for(lambda: [row for row in self.entries(name) if row["state"] == state], 40,
                        f"{name} is {state} in the trash")[0]

    def restore(self, *words, check=True):
        return self.cluster.ctl("trash", "restore", *words, check=check, timeout=200)

    def delete(self, *words):
        self.kubectl("--namespace", self.ns, "delete", *words)

    def wait_problem(self, rule, present=True):
        def problems():
            report = json.loads(self.cluster.ctl("cluster", "health", "--json", check=False).stdout)
            found = [each for each in report["problems"] if each["rule"] == rule]
            return found if present else not found
        return wait_for(problems, 70, f"health has {rule}: {present}")


class Mistakes(TrashCase):
    WORKERS = 1

    @proves("DATA5")
    def test_a_namespace_comes_back_whole(self):
        _, before, owner = self.deploy(script="trap 'until [ -e /data/go ]; do sleep 0.1; done; exit' TERM; "
                                              "sleep 100000 & wait")
        owned = manifest("ConfigMap", "owned", namespace=self.ns, data={"a": "b"})
        owned["metadata"]["ownerReferences"] = [
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": owner["metadata"]["uid"]}]
        self.api.create(owned)
        self.api.create(manifest("NetworkPolicy", "closed", namespace=self.ns, spec={"podSelector": {}}))
        self.api.create(workload("Job", "seed", container(script="true"), namespace=self.ns))
        self.api.create(pod("bare", namespace=self.ns))
        self.api.patch("ServiceAccount", "default", {"imagePullSecrets": [{"name": "db"}]}, self.ns)
        self.kubectl("--namespace", self.ns, "wait", "--for=condition=Complete", "--timeout=100s", "job/seed")

        self.api.delete("Namespace", self.ns)
        self.wait_object("Namespace", self.ns, lambda each: each["status"]["conditions"])
        self.assertIsNotNone(self.api.get("NetworkPolicy", "closed", self.ns))  # the pod still runs
        (self.directory() / "go").touch()
        self.assertIn("StatefulSet/db restored", self.restore(self.ns).stdout)  # it waits for the deletion

        self.wait_log(PASSWORD, PASSWORD)
        self.wait_ready("bare", self.ns)
        self.assertEqual(self.api.get("Service", "db", self.ns)["spec"], before["spec"])
        self.assertEqual(self.api.get("ConfigMap", "owned", self.ns)["metadata"]["ownerReferences"][0]["uid"],
                         self.api.get("StatefulSet", "db", self.ns)["metadata"]["uid"])
        self.assertEqual(self.api.get("ServiceAccount", "default", self.ns)["imagePullSecrets"], [{"name": "db"}])
        self.assertIsNotNone(self.api.get("NetworkPolicy", "closed", self.ns))
        self.assertIsNone(self.api.get("Job", "seed", self.ns))
        self.assertEqual(self.entries(self.ns), [])
        self.delete("pod/bare")

    @proves("DATA5")
    def test_a_claim_in_use_is_reported_blocks_a_drain_and_can_be_kept(self):
        self.deploy()
        uid = self.wait_ready("db-0", self.ns)["metadata"]["uid"]
        self.api.delete("PersistentVolumeClaim", "data-db-0", self.ns)
        self.assertIn(f"qdctl trash restore {self.claim}", self.wait_problem("volume.deleted")[0]["remedy"])
        drain = self.cluster.ctl("node", "drain", self.HOME, "--yes", check=False)
        self.assertEqual(drain.returncode, 1)
        self.assertIn(f"qdctl trash restore {self.claim}", drain.stderr)
        self.restore(self.claim)
        self.wait_problem("volume.deleted", present=False)
        self.assertEqual(self.wait_ready("db-0", self.ns)["metadata"]["uid"], uid)
        self.delete("pod/db-0")
        self.wait_log(PASSWORD, PASSWORD)

    @proves()
    def test_a_new_installation_is_replaced_only_on_request(self):
        self.deploy()
        self.delete("statefulset/db", "service/db", "secret/db", "pvc/data-db-0")
        entry = self.wait_entry(f"{self.ns}/db")
        self.assertEqual((entry["kind"], entry["objectCount"]), ("application", 4))
        self.deploy("new")
        self.assertIn("--replace", self.restore(entry["id"], check=False).stderr)
        self.wait_log("new")
        self.assertIn("Secret/db is replaced", self.restore(entry["id"], "--replace").stdout)
        self.wait_log(PASSWORD, PASSWORD)

        # The displaced data is fenced. It stays while it is mounted, and is in the trash once it is pruned.
        location, = wait_for(lambda: self.volume()["fenced"], 30, "a fenced copy")
        fenced = Path(self.cluster.dir, location.replace(":", "/state/"))
        self.cluster.in_node(2, "mount", "--mkdir", "--bind", str(fenced), "/run/user of it")
        self.assertIn("still mounted", self.cluster.ctl("volume", "prune", self.claim, check=False).stderr)
        self.cluster.in_node(2, "umount", "/run/user of it")
        self.cluster.ctl("volume", "prune", self.claim)
        copy = self.wait_entry(self.claim)
        self.restore(copy["id"], "--replace")
        self.wait_log("new", PASSWORD)

        # A volume with a fenced copy outlives its namespace.
        wait_for(lambda: self.volume()["fenced"], 30, "a fenced copy")
        self.delete("namespace", self.ns)
        self.assertIn("qdctl volume prune", self.wait_entry(self.ns)["message"])
        self.restore(self.ns)
        self.wait_log("new", PASSWORD, PASSWORD)

    @proves()
    def test_a_retained_volume_is_bound_again(self):
        self.deploy()
        self.api.patch("PersistentVolume", self.volume()["name"], {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
        self.delete("namespace", self.ns)
        self.restore(self.ns)
        self.wait_log(PASSWORD, PASSWORD)

    @proves()
    def test_emptying_is_final_and_needs_an_admin(self):
        self.deploy()
        self.delete("namespace", self.ns)
        directory = Path(self.cluster.dir, self.wait_entry(self.ns)["directories"][0].replace(":", "/state/"))
        self.assertEqual((directory / "log").read_text().strip(), PASSWORD)
        for words in (("empty", "--yes"), ("restore",)):
            refused = subprocess.run([program("qdctl"), "--config", self.config_directory("operator"), "trash",
                                      *words, self.ns], capture_output=True, text=True)
            self.assertIn("admin", refused.stderr)
        self.assertIn("--all", self.cluster.ctl("trash", "empty", check=False).stderr)
        script = Path(self.cluster.dir, "empty.js")
        script.write_text(f"print((await cluster.api.trash.empty({{name: '{self.ns}', yes: true}})).items[0].kind)")
        self.assertEqual(self.cluster.ctl("run", str(script)).stdout.strip(), "namespace")
        self.assertEqual(list(directory.parent.glob(directory.name + "*")), [])
        self.assertIn("The trash has no", self.restore(self.ns, check=False).stderr)

    @proves("DATA6")
    def test_usage_is_shown_and_health_names_a_volume_above_its_claim(self):
        self.deploy(script=f"head -c 3000000 /dev/urandom >/data/large; {IDLE}")
        self.assertEqual(self.wait_problem("volume.usage")[0]["name"], self.claim)
        self.assertGreater(self.volume()["usedBytes"], 1 << 20)
        self.api.patch("PersistentVolumeClaim", "data-db-0", {"spec": {"resources": {"requests": {"storage": "1Gi"}}}},
                       self.ns)
        self.wait_problem("volume.usage", present=False)

    @proves()
    def test_claims_without_a_provisioner_say_so(self):
        self.api.create(manifest("StorageClass", "cloud", provisioner="disks.example.com"))
        for name, text in (("cloud", "disks.example.com"), ("typo", '"typo" not found')):
            self.api.create(manifest("PersistentVolumeClaim", name, namespace=self.ns,
                                     spec={**CLAIM, "storageClassName": name}))
            wait_for(lambda: any(text in each["message"] for each in self.api.events(name, self.ns)), 20, "an event")

    @proves()
    def test_the_unnamed_volume_of_a_container_comes_back(self):
        config = {"Env": ["PATH=/bin"], "Volumes": {"/db": {}}}
        self.import_images(sample_images.from_layers("withvol:1", [sample_images.base_layer()], config))
        run = ("container", "run", "--rm", "--runtime", "native", "--node", "node-1")
        self.cluster.ctl(*run, "--name", "notes", "withvol:1", "sh", "-c", "echo kept >/db/file")
        volume = f"notes-{self.wait_entry('notes')['id']}"
        self.assertIn(volume, self.restore("notes").stdout)
        self.assertEqual(self.cluster.ctl(*run, "--volume", f"{volume}:/db", "withvol:1", "cat", "/db/file").stdout,
                         "kept\n")


class Faults(TrashCase):
    NODES, WORKERS, HOME = 3, 1, "node-4"

    def wait_cluster(self):
        wait_for(lambda: self.cluster.ctl("trash", "list", check=False).returncode == 0, 60, "a voter responds")

    @proves()
    def test_1_a_restore_outlives_its_command_and_every_node(self):
        self.cluster.ctl("encryption", "enable", check=False)  # a new cluster may have it on
        self.deploy()
        self.delete("namespace", self.ns)
        self.wait_entry(self.ns)
        for path in Path(self.cluster.dir).glob("node-*/state/wal/*.*"):
            self.assertFalse(base64.b64encode(PASSWORD.encode()) in path.read_bytes(), path)
        self.cluster.ctl("encryption", "rotate")
        self.cluster.crash(4)
        command = [program("qdctl"), "--config", self.config_directory(), "trash", "restore", self.ns]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as restore:
            try:
                wait_for(lambda: "Cannot get the data" in restore.stderr.readline(), 60, "the command says why")
            finally:
                restore.kill()
        self.wait_problem("trash.restore")
        self.assertIsNone(self.api.get("StatefulSet", "db", self.ns))
        for number in (1, 2, 3):
            self.cluster.crash(number)
        with ThreadPoolExecutor(4) as pool:  # each start waits for a quorum
            list(pool.map(self.cluster.start_node, (1, 2, 3, 4)))
        self.wait_cluster()
        self.wait_log(PASSWORD, PASSWORD)
        self.wait_problem("trash.restore", present=False)

    @proves()
    def test_2_a_full_disk_takes_the_oldest_and_a_restore_says_so(self):
        volumes = f"{self.cluster.dir}/node-3/state/kube/volumes"
        self.cluster.in_node(3, "mount", "--mkdir", "-t", "tmpfs", "-o", "size=40m", "none", volumes)
        for name in ("old", "new"):
            self.api.create(manifest("PersistentVolumeClaim", name, namespace=self.ns, spec=CLAIM))
            filler = container(script="head -c 10000000 /dev/zero >/data/large",
                               volumeMounts=[{"name": "data", "mountPath": "/data"}])
            self.api.create(pod(name, filler, namespace=self.ns, restartPolicy="Never", nodeName="node-3",
                                volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}]))
            self.wait_phase(name, "Succeeded", self.ns)
            self.delete(f"pod/{name}", f"pvc/{name}")
            self.wait_entry(f"{self.ns}/{name}")
        self.cluster.in_node(3, "fallocate", "--length", "18m", f"{volumes}/filler")
        self.wait_entry(f"{self.ns}/old", "incomplete")
        wait_for(lambda: "old is deleted permanently: the disk" in self.cluster.ctl("events").stdout, 20, "an event")
        self.assertIn("--partial", self.restore(f"{self.ns}/old", check=False).stderr)
        self.assertIn("starts empty", self.restore(f"{self.ns}/old", "--partial").stdout)
        self.assertNotIn("starts empty", self.restore(f"{self.ns}/new").stdout)
        self.wait_object("PersistentVolumeClaim", "new", lambda each: each["status"]["phase"] == "Bound",
                         namespace=self.ns)

    @proves()
    def test_3_an_item_expires_only_when_both_clocks_agree(self):
        self.deploy()
        self.delete("namespace", self.ns)
        listed = Path(self.cluster.dir, self.wait_entry(self.ns)["directories"][0].replace(":", "/state/"))
        self.cluster.crash(4)
        unlisted = listed.with_name("0" * 12)
        unlisted.mkdir()
        record = json.loads(listed.with_suffix(".json").read_text())
        for each in (listed, unlisted):
            each.with_suffix(".json").write_text(json.dumps({**record, "id": each.name, "deletedMs": 1000, "bytes": 1}))
        never_listed = listed.with_name("1" * 12)
        never_listed.mkdir()
        never_listed.with_suffix(".json").write_text(json.dumps({
            **record, "id": never_listed.name, "name": "other/data", "claimUid": "", "deletedMs": 1000, "bytes": -1}))
        self.cluster.start_node(4)
        wait_for(lambda: not unlisted.exists(), 60, "the expired item is deleted")
        self.restore(self.ns)
        self.wait_log(PASSWORD, PASSWORD)
        self.assertTrue(never_listed.exists())

    @proves()
    def test_4_the_volume_of_a_removed_node_is_unavailable_at_once(self):
        self.HOME = "node-2"
        self.deploy()
        self.cluster.ctl("node", "remove", "node-2", "--yes")
        self.wait_cluster()
        self.assertEqual(self.volume()["state"], "Unavailable")
        self.wait_problem("volume.lost")


class Tools(TrashCase):
    HOME = "node-1"

    @proves()
    def test_a_restore_from_a_backup_points_to_the_newer_data(self):
        self.deploy()
        password = Path(self.cluster.dir, "password")
        password.write_text(PASSWORD)
        self.cluster.ctl("backup", "target", self.enterContext(tempfile.TemporaryDirectory()),
                         "--password-file", str(password))
        self.cluster.ctl("backup", "create", timeout=200)
        (self.directory() / "log").write_text("newer\n")
        self.delete("namespace", self.ns)
        self.wait_entry(self.ns)
        restored = self.cluster.ctl("backup", "restore", "--namespace", self.ns, timeout=200)
        self.assertIn(f"qdctl trash restore {self.claim} --replace", restored.stderr)
        self.wait_log(PASSWORD, PASSWORD)
        self.restore(self.claim, "--replace")
        self.wait_log("newer", PASSWORD)

    @proves()
    def test_a_helm_release_can_be_upgraded_after_its_restore(self):
        tools = os.environ.get("QD_KUBE_TOOLS", f"{SOURCE}/build/kube-tools/bin")

        def helm(*words):
            return subprocess.check_output([f"{tools}/helm", "--kubeconfig", self.kubeconfig(), "-n", self.ns, *words],
                                           text=True, env={"HOME": self.cluster.dir})
        chart = f"{SOURCE}/resources/charts/board"
        helm("install", "board", chart, "--wait")
        volumes = {each["spec"]["volumeName"] for each in self.api.list("PersistentVolumeClaim", self.ns)}
        self.assertTrue(volumes)
        helm("uninstall", "board", "--wait")
        self.delete("pvc", "--all")
        self.restore(f"{self.ns}/board")
        self.assertIn("REVISION: 2", helm("upgrade", "board", chart, "--wait"))
        self.assertEqual({each["spec"]["volumeName"] for each in self.api.list("PersistentVolumeClaim", self.ns)},
                         volumes)

    @proves()
    def test_a_compose_project_comes_back_after_down(self):
        file = Path(self.cluster.dir, "shop", "compose.yaml")
        file.parent.mkdir()
        web = {"image": "busybox:latest", "command": ["sh", "-c", f"echo $$WORD >>/data/log; {IDLE}"],
               "restart": "always", "environment": {"WORD": "start"}, "volumes": ["data:/data"]}
        file.write_text(json.dumps({"services": {"web": web}, "volumes": {"data": {}}}))
        self.cluster.ctl("compose", "up", "--file", str(file), timeout=200)
        self.cluster.ctl("compose", "down", "--file", str(file), "--volumes", timeout=200)
        self.restore("shop/shop")
        self.claim = "shop/data"
        wait_for(lambda: (self.directory() / "log").read_text() == "start\n" * 2, 40, "the second start")
        self.assertEqual([row for row in self.cluster.items("trash", "list") if row["name"].startswith("shop")], [])
        larger = {"spec": {"resources": {"requests": {"storage": "5Gi"}}}}  # as health advises for a large volume
        self.api.patch("PersistentVolumeClaim", "data", larger, "shop")
        uid = self.api.list("Pod", "shop")[0]["metadata"]["uid"]
        self.cluster.ctl("compose", "up", "--file", str(file), timeout=200)
        self.assertEqual([each["metadata"]["uid"] for each in self.api.list("Pod", "shop")], [uid])


if __name__ == "__main__":
    main()
