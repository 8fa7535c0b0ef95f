# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs open the alerts, automations, revisions and volume records of 0.2 (docs/compatibility.md).

`stored_release.py Recording` wrote the fixture with the programs of d7ef3b7e. Its keys belong to no real cluster.
tst_delta opens its delta, whose recording needs squashfs-tools.
"""
import json
import subprocess
import tarfile
import time
import unittest
from pathlib import Path

from alert_receivers import Webhooks
from kube_case import KubeCase, container, manifest, path_of, pod, workload
from local_cluster import call
from qdtest import main, program, wait_for
from stored_operations import FixtureCase

FIXTURE = Path(__file__).with_name("state-d7ef3b7e.tar.xz")
STATE = ("identity.json", "pki", "wal", "encryption", "kube/volumes", "kube_node_name")
HOOK_PORT = 18099
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
MOUNTS = [{"name": "data", "mountPath": "/data"}]
REPORT = """cluster.api.alert.report({source: "shop", ttlSeconds: 3600, alerts: %s.map(
    key => ({rule: "queue", key, severity: "error", summary: "Stuck"}))})"""
SCRIPT = 'const word: string = await Promise.resolve(args[0]); cluster.store.set("/greeting", word);'
SERVICE = {"image": "busybox:latest", "command": ["sleep", "100000"], "restart": "always", "deploy": {"replicas": 0}}


def compose_file(directory: Path, *services: str) -> str:
    path = directory / "compose.yaml"
    path.write_text(json.dumps({"name": "shop", "services": dict.fromkeys(services, SERVICE)}))
    return str(path)


class Recording(KubeCase):
    NETWORK = "own"
    WORKERS = 1
    FLAGS = ("--host-ports", str(HOOK_PORT))

    def ctl(self, command: str, *more: str) -> str:
        return self.cluster.ctl(*command.split(), *more, timeout=300).stdout

    def record_alerts(self) -> None:
        hooks = self.enterContext(Webhooks(HOOK_PORT))
        self.ctl("alert receiver set team webhook --group-wait 0 --url", hooks.url("/hook"))
        self.ctl("alert silence add queue --key muted --for 24h --comment Known")
        self.ctl("run -e", REPORT % ["orders", "muted"])
        wait_for(lambda: hooks.changes("/hook", "queue"), 60, "the notification")

    def record_volumes(self, root: Path) -> None:
        self.api.create(manifest("PersistentVolumeClaim", "restored", spec=CLAIM))
        self.api.create(pod("writer", container(script="echo kept >/data/note", volumeMounts=MOUNTS),
                            restartPolicy="Never", nodeSelector={"kubernetes.io/hostname": "node-1"},
                            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "restored"}}]))
        self.wait_phase("writer", "Succeeded", seconds=120)
        self.kubectl("delete", "pod", "writer")
        (root / "backups").mkdir()
        (root / "password").write_text("fixture password")
        self.ctl(f"backup target {root}/backups --password-file {root}/password")
        self.ctl("backup create")
        self.ctl("node cordon node-2")
        self.ctl("volume restore default/restored --replace")
        wait_for(lambda: list(root.glob("node-1/state/kube/volumes/.fenced/*/note")), 60, "the fenced copy")
        # The pod ignores SIGTERM, which holds the move before its switch.
        self.api.create(workload(
            "StatefulSet", "db", container(script="echo moving >/data/note; exec sleep 100000", volumeMounts=MOUNTS),
            serviceName="db", pod_spec={"terminationGracePeriodSeconds": 86400},
            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.wait_ready("db-0", seconds=120)
        self.ctl("node uncordon node-2")
        self.wait_object("Node", "node-2", lambda node: not node["spec"].get("unschedulable"))
        self.ctl("volume move default/data-db-0 --to node-2 --no-wait")
        wait_for(lambda: "Switching" in self.ctl("volume list --json"), 120, "the move holds the volume")

    @staticmethod
    def record_delta(directory: Path) -> None:
        files = directory / "files"
        files.mkdir(parents=True)

        def run(*command: str) -> None:
            subprocess.run(command, cwd=directory, check=True, capture_output=True)
        release = (program("quarterdeck-update"), "release")
        run(*release, "keygen", "files.key", "release.pem")
        for number in (1, 2):
            (files / "program").write_text("new " * number + " ".join(map(str, range(3000))))
            run("mksquashfs", "files", f"{number}.img", "-comp", "zstd", "-Xcompression-level", "3")
            run(*release, "pack", "--version", f"{number}.0.0", "--board", "test", "--key", "files.key",
                f"{number}.img", f"{number}.release")
        run(*release, "delta", "1.release", "2.release", "2.delta")
        run("rm", "-r", "files", "files.key", "1.release", "2.img")

    def runTest(self) -> None:
        root = Path(self.cluster.dir)
        saved = root / "fixture"
        self.record_delta(saved / "delta")
        self.record_alerts()
        (root / "greet.ts").write_text(SCRIPT)
        self.ctl(f"automation create greet {root}/greet.ts --schedule 2099-01-01 --role operator hello")
        self.ctl("automation run greet")
        self.ctl("store rm /greeting")
        for services in (["web"], ["web", "cache"]):
            self.ctl("compose up -f", compose_file(root, *services))
        self.record_volumes(root)
        (saved / "listed.json").write_text(json.dumps({command: self.cluster.items(*command.split()) for command in (
            "alert list", "alert receiver list", "alert silence list", "automation list", "automation history greet",
            "volume list")}))
        self.cluster.crash(1)
        (saved / "time").write_text(str(int(time.time())))
        with tarfile.open(FIXTURE, "x:xz") as archive:
            archive.add(saved, ".")
            for name in STATE:
                archive.add(root / "node-1/state" / name, f"./state/{name}")


class StoredRelease(FixtureCase):
    ARCHIVE = FIXTURE

    def setUp(self) -> None:
        super().setUp()
        self.hooks = self.enterContext(Webhooks(HOOK_PORT))
        self.recorded = json.loads((self.root / "listed.json").read_text())
        self.start()

    def assert_as_recorded(self, command: str, *changing: str) -> None:
        """Health's own alerts, and the fields in `changing`, describe the present."""
        rows = wait_for(lambda: self.shown(*command.split()).get("items"), 30, command)
        for recorded in self.recorded[command]:
            if recorded.get("source") != "health":
                kept = recorded.keys() - set(changing)
                self.assertIn({key: recorded[key] for key in kept}, [{key: row[key] for key in kept} for row in rows])

    def test_an_alert_that_was_sent_is_resolved(self) -> None:
        self.assert_as_recorded("alert list")
        self.assert_as_recorded("alert silence list")
        self.assert_as_recorded("alert receiver list", "lastSent")
        self.ctl("run", "-e", REPORT % [])
        self.assertEqual(wait_for(lambda: self.hooks.changes("/hook", "queue"), 60, "a notification"),
                         [("orders", "resolved")])

    def test_an_automation_keeps_its_definition_and_history(self) -> None:
        self.assert_as_recorded("automation list")
        self.assert_as_recorded("automation history greet")

    def test_a_deployment_continues_the_revisions(self) -> None:
        # The command of web moves to a Secret. This node cannot run containers, so it must not be asked to pull.
        self.ctl("node", "cordon", "node-1")
        self.assertIn("Deployment/cache: delete", self.ctl("compose", "up", "-f", compose_file(self.root, "web")))
        revision = path_of("Secret", "quarterdeck.shop.v3", "shop")
        status, body = call(f"http://{self.agent.address}:8080", "GET", revision)
        self.assertEqual(status, 200, body)

    def test_volumes_keep_their_copies_and_a_move_to_a_lost_node_is_abandoned(self) -> None:
        wait_for(lambda: "volume.moveAbandoned" in self.ctl("events", "--json"), 60, "the end of the move")
        self.assert_as_recorded("volume list", "state", "target", "message")
        restored, moving = self.recorded["volume list"]
        directories = (restored["directory"], restored["fenced"][0].partition(":")[2], moving["directory"])
        self.assertEqual([(self.root / "state" / each / "note").read_text() for each in directories],
                         ["kept\n", "kept\n", "moving\n"])


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """The recording runs only by its name."""
    return loader.loadTestsFromTestCase(StoredRelease)


if __name__ == "__main__":
    main()
