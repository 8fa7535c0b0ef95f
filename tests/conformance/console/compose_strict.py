# SPDX-License-Identifier: GPL-3.0-or-later
"""A Compose setting that affects data, placement or confinement works, or is refused."""
import json
import os

import sample_images
from compose_data import DATABASE, SERVER, DataCase
from qdtest import main, proves, wait_for

NO_MKDIR = {"defaultAction": "SCMP_ACT_ALLOW",
            "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]}


class Strict(DataCase):
    WORKERS = 1

    def nodes_of(self, service: str, count: int = 1) -> list[str]:
        return sorted(pod["spec"]["nodeName"] for pod in self.pods(service, count))

    @proves()
    def test_volumes_from_shares_every_kind_of_volume(self) -> None:
        each = "/store/a /anonymous/a /db/a /local/a"
        self.project("lent", {"store": None},
                     data={**DATABASE, "volumes": ["store:/store", "/anonymous", "./local:/local"]},
                     app={**SERVER, "volumes_from": ["data"], "environment": {"W": "${W:-1}"}},
                     reader={**SERVER, "volumes_from": ["app:ro"]})
        self.assertNotIn("not supported", self.compose("up"))
        self.shell("app", f"echo 1 | tee {each}")
        self.compose("up", W="2")
        self.compose("up", W="2", V="2")
        for service in ("data", "app", "reader"):
            self.assertEqual(self.shell(service, f"cat {each}"), "1\n" * 4, service)
        self.assertEqual(self.shell("reader", f"for f in {each}; do touch $f 2>/dev/null || echo no; done"), "no\n" * 4)
        self.assertEqual(self.compose("run", "-T", "app", "cat", "/db/a").splitlines()[-1], "1")
        self.compose("down")
        self.compose("up")
        self.assertEqual(self.shell("reader", f"cat {each}"), "1\n" * 4)
        self.compose("down", "-v", "--directories")
        self.assertEqual(self.names(), [])

    @proves()
    def test_volumes_from_a_container_that_has_ended(self) -> None:
        self.project("ended", data={"image": "withvol", "command": "sh -c 'echo seed >/db/a'", "restart": "no"},
                     app={**SERVER, "volumes_from": ["data"]})
        self.compose("up")
        self.assertEqual(self.shell("app", "until cat /db/a; do sleep 0.1; done"), "seed\n")

    @proves()
    def test_an_image_volume_keeps_its_data_whether_or_not_it_is_declared(self) -> None:
        for name, steps in (("later", ([], ["/db"], [])), ("first", (["/db/"], [], ["/db"]))):
            for count, volumes in enumerate(steps, 1):
                self.project(name, db={**DATABASE, "volumes": volumes})
                self.compose("up")
                self.assertEqual(self.shell("db", "echo row >>/db/a; cat /db/a"), "row\n" * count)

    @proves()
    def test_a_seccomp_profile_applies_and_another_runtime_is_refused(self) -> None:
        self.write({"no-mkdir.json": json.dumps(NO_MKDIR)})
        app = {**SERVER, "security_opt": ["seccomp=./no-mkdir.json"], "healthcheck": {"test": "! mkdir /probe"}}
        self.project("guards", app={**app, "runtime": "runsc"})
        self.assertIn("runtime: runsc is not supported", self.compose("up", status=1))
        self.assertEqual(self.names("Deployment"), [])
        self.project("guards", app={**app, "runtime": "runc"})
        self.assertNotIn("Warning", self.compose("up"))
        self.assertIn("not permitted", self.shell("app", "touch /file; mkdir /directory 2>&1 || true"))

        self.kubectl("create", "namespace", "confined")
        self.kubectl("label", "namespace", "confined", "pod-security.kubernetes.io/enforce=baseline")
        self.project("confined", app=app)
        self.assertIn("seccompProfile", self.compose("up", "--wait-timeout", "5", status=1))

    @proves()
    def test_hooks_run_in_order_with_their_own_settings(self) -> None:
        first = {"command": "sh -c 'echo $$(id -u) $$PWD $$TOKEN >>log; chmod 666 log'", "user": "root",
                 "working_dir": "/store", "environment": ["TOKEN=sesame"]}
        # The last outlasts stop_grace_period, which only begins after it.
        app = {**SERVER, "user": "70", "volumes": ["store:/store"], "environment": {"V": "${V:-1}"},
               "post_start": [first, {"command": ["sh", "-c", "id -u >>/store/log"]}],
               "pre_stop": [{"command": ["sh", "-c", "sleep 5; echo flushed >>/store/log"]}]}
        self.project("hooks", {"store": None}, app=app)
        self.assertNotIn("Warning", self.compose("up"))
        started = "0 /store sesame\n70\n"
        self.assertEqual(self.shell("app", "cat /store/log"), started)
        self.assertNotIn("sesame", self.shell("app", "env") + json.dumps(self.pods("app")))
        self.compose("up", V="2")
        self.assertEqual(self.shell("app", "cat /store/log"), started + "flushed\n" + started)

        self.project("failing", app={**SERVER, "post_start": [{"command": "false"}]})
        self.compose("up", "--wait-timeout", "10", status=1)

    @proves()
    def test_placement_chooses_the_nodes(self) -> None:
        def placed(*constraints: str, **more: object) -> dict:
            return {**SERVER, "deploy": {"placement": {"constraints": constraints}}, **more}
        self.kubectl("label", "node", "node-2", "disk=ssd")
        self.project("placed", {"data": None}, voter=placed("node.role == manager"),
                     labelled=placed("node.labels.disk==ssd", volumes=["data:/data"]),
                     other=placed("node.hostname != node-1", "node.platform.os == linux"),
                     spread={**SERVER, "deploy": {"replicas": 2, "placement": {"max_replicas_per_node": 1}}})
        self.assertNotIn("Warning", self.compose("up"))
        self.assertEqual([self.nodes_of(name) for name in ("voter", "labelled", "other")],
                         [["node-1"], ["node-2"], ["node-2"]])
        self.assertEqual(self.nodes_of("spread", 2), ["node-1", "node-2"])
        for constraint, error in (("node.labels.disk == tape", "No node meets"),
                                  ("node.hostname == node-1", "volume move placed/data --to node-1")):
            self.project("placed", {"data": None}, labelled=placed(constraint, volumes=["data:/data"]))
            self.assertIn(error, self.compose("up", status=1))
        self.assertEqual(self.nodes_of("labelled"), ["node-2"])

    @proves()
    def test_a_path_that_must_exist_is_not_created(self) -> None:
        path = os.path.join(self.cluster.dir, "nas/photos")
        mount = {"type": "bind", "source": path, "target": "/photos", "bind": {"create_host_path": False}}
        self.project("nas", app={**SERVER, "x-quarterdeck-node": "node-1", "volumes": [mount]})
        self.assertIn("create_host_path is false", self.compose("up", "--wait-timeout", "10", status=1))
        self.assertNotEqual(self.cluster.in_node(1, "test", "-e", path, check=False).returncode, 0)
        self.cluster.in_node(1, "sh", "-ec", f"mkdir -p {path}; echo beach >{path}/a")
        self.compose("up")
        self.assertEqual(self.shell("app", "cat /photos/a"), "beach\n")

    @proves()
    def test_a_mount_propagates_from_one_service_to_another(self) -> None:
        path = os.path.join(self.cluster.dir, "remote")
        here = {**SERVER, "x-quarterdeck-node": "node-1"}
        self.project("cloud", player={**here, "volumes": [f"{path}:/remote:rslave"]},
                     mounter={**here, "cap_add": ["SYS_ADMIN"], "security_opt": ["apparmor:unconfined"],
                              "volumes": [f"{path}:/remote:rshared"]})
        self.assertNotIn("not supported", self.compose("up"))
        self.shell("mounter", "mkdir /remote/cloud; mount -t tmpfs cloud /remote/cloud; echo film >/remote/cloud/a")
        self.assertEqual(self.shell("player", "cat /remote/cloud/a"), "film\n")
        self.assertEqual(self.cluster.in_node(1, "cat", f"{path}/cloud/a").stdout, "film\n")
        self.shell("mounter", "umount /remote/cloud")
        wait_for(lambda: self.shell("player", "ls /remote/cloud") == "", 30, "the mount is gone")

    @proves()
    def test_the_smaller_settings_of_published_files(self) -> None:
        self.import_images(sample_images.image("grouped:latest", {"/etc/group": "root:x:0:\nvideo:x:44:\n"}))
        self.project("small", app={**SERVER, "image": "grouped", "group_add": ["video"], "ipc": "host",
                                   "privileged": True, "security_opt": ["no-new-privileges:true"],
                                   "x-quarterdeck-node": "node-1", "environment": {"Logging:Level": "Debug"}})
        self.assertNotIn("Warning", self.compose("up"))
        self.assertEqual(self.shell("app", "id -G; awk '/NoNewPrivs/ {print $2}' /proc/1/status"), "0 44\n1\n")
        self.assertIn("Logging:Level=Debug", self.compose("exec", "-T", "app", "env"))
        self.assertEqual(self.shell("app", "readlink /proc/1/ns/ipc"),
                         self.cluster.in_node(1, "readlink", "/proc/self/ns/ipc").stdout)


if __name__ == "__main__":
    main()
