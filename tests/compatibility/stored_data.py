# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs open the trash, deployments, uploads, worker identity and exports of 0.3 (docs/compatibility.md).

`stored_data.py Recording` wrote the fixture with the programs of baea79e2. Its keys belong to no real cluster.
"""
import json
import os
import subprocess
import tarfile
import time
import unittest
from pathlib import Path

from bare_agents import BareAgent
from kube_case import IDLE, IMAGE, Api, KubeCase, container, manifest, pod, wait_for_api
from qdtest import main, program, wait_for
from stored_operations import FixtureCase

FIXTURE = Path(__file__).with_name("state-baea79e2.tar.xz")
STATE = ("identity.json", "pki", "wal", "encryption", "kube/volumes", "kube_node_name")
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
DEPLOYMENTS = "/quarterdeck-deployments/v1"


def compose_file(directory: Path, name: str, **service: object) -> str:
    """A project with the one service `web`."""
    path = directory / name / "compose.json"
    (path.parent / "media").mkdir(parents=True, exist_ok=True)
    (path.parent / "media/logo").write_text("uploaded\n")
    web = {"image": IMAGE, "command": ["sh", "-c", IDLE], "restart": "always", **service}
    path.write_text(json.dumps({"name": name, "services": {"web": web}, "volumes": {"data": None}}))
    return str(path)


class Recording(KubeCase):
    NETWORK = "own"
    WORKERS = 1

    def ctl(self, command: str, *more: str) -> str:
        return self.cluster.ctl(*command.split(), *more, timeout=300).stdout

    def trash(self) -> dict[str, dict]:
        return {entry["name"]: entry for entry in self.cluster.items("trash", "list")}

    def record_misfiled_copy(self, root: Path) -> None:
        """The only copy of what was written after a backup, which 0.3 files as left by a move."""
        self.ctl("compose up -f", compose_file(root, "shop", volumes=["data:/data", "./media:/media"]))
        (root / "backups").mkdir()
        (root / "password").write_text("fixture password")
        self.ctl(f"backup target {root}/backups --password-file {root}/password")
        self.ctl("app exec shop -s web -- sh -c", "echo saved >/data/note")
        self.ctl("app backup shop")
        self.ctl("app exec shop -s web -- sh -c", "echo unsaved >/data/note")
        self.ctl("app restore shop --yes", self.cluster.items("backup", "list")[0]["id"])
        wait_for(lambda: "left by a move" in self.trash().get("shop/data", {}).get("message", ""), 60, "the entry")
        self.ctl("backup disable")
        self.ctl("app watch shop")

    def record_deleted_namespace(self, name: str, *finalizers: str) -> None:
        self.api.create(manifest("Namespace", name))
        self.api.create(manifest("Secret", "login", namespace=name, stringData={"word": "abc"}))
        settings = manifest("ConfigMap", "settings", namespace=name, data={"of": name})
        settings["metadata"]["finalizers"] = list(finalizers)
        self.api.create(settings)
        self.api.create(manifest("PersistentVolumeClaim", "data", namespace=name, spec=CLAIM))
        writer = container(script=f"echo {name} >/data/note", volumeMounts=[{"name": "data", "mountPath": "/data"}])
        self.api.create(pod("writer", writer, namespace=name, restartPolicy="Never",
                            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))
        self.wait_phase("writer", "Succeeded", name, seconds=120)
        self.api.delete("Namespace", name)
        wait_for(lambda: self.trash().get(name, {}).get("directories"), 120, "its volume is in the trash")

    def leave_running(self, is_stored: object, *words: str) -> None:
        """Starts a command whose work in the cluster cannot end."""
        with subprocess.Popen([program("qdctl"), "--config", self.config_directory(), *words]) as command:
            wait_for(is_stored, 120, " ".join(words))
            command.kill()

    def runTest(self) -> None:
        root = Path(self.cluster.dir)
        saved = root / "fixture"
        saved.mkdir()
        self.ctl("node cordon node-2")
        self.record_misfiled_copy(root)
        self.record_deleted_namespace("wiki")
        self.record_deleted_namespace("blog", "example.com/hold")
        self.leave_running(lambda: self.trash()["blog"]["state"] == "restoring", "trash", "restore", "blog")
        self.leave_running(lambda: self.api.list("Pod", "slow"), "compose", "up", "-f", compose_file(
            root, "slow", healthcheck={"test": ["CMD", "false"], "interval": "1h"}))
        self.ctl("store set /app/colour blue")
        self.ctl("store export /app -o", str(saved / "store.json"))
        subprocess.run(["etcdctl", "--endpoints", self.cluster.endpoint(1), "put", "/app/shape", "round"], check=True,
                       env={**os.environ, "ETCDCTL_API": "3"})
        (saved / "kv.jsonl").write_text(self.ctl("kv export /app/"))
        (saved / "listed.json").write_text(json.dumps({
            "trash": self.trash(), "deployments": self.api.call("GET", DEPLOYMENTS)["items"],
            "volumes": self.cluster.items("volume", "list")}))
        self.cluster.crash(1)
        (saved / "time").write_text(str(int(time.time())))
        with tarfile.open(FIXTURE, "x:xz") as archive:
            archive.add(saved, ".")
            archive.add(root / "node-2/state/worker", "./worker/worker")
            for name in STATE:
                archive.add(root / "node-1/state" / name, f"./state/{name}")


class StoredData(FixtureCase):
    ARCHIVE = FIXTURE

    def setUp(self) -> None:
        super().setUp()
        self.recorded = json.loads((self.root / "listed.json").read_text())
        self.start()
        self.api = Api(self.agent.address, None, 8080)
        self.addCleanup(self.api.close)

    def note_of(self, claim: str) -> str:
        rows = [row for row in self.shown("volume", "list")["items"] if row["claim"] == claim]
        note = self.root / "state" / (rows[0]["directory"] if rows else "") / "note"
        return note.read_text().strip() if note.exists() else ""

    def test_the_trash_gives_back_its_entries(self) -> None:
        kept = ("id", "name", "deleted", "expires", "objects", "directories")
        entries = {entry["name"]: entry for entry in self.shown("trash", "list")["items"]}
        for name, recorded in self.recorded["trash"].items():
            self.assertEqual({key: entries[name][key] for key in kept}, {key: recorded[key] for key in kept})

        self.ctl("trash", "restore", "wiki")
        self.assertEqual(self.api.get("Secret", "login", "wiki")["data"], {"word": "YWJj"})
        self.assertEqual(self.note_of("wiki/data"), "wiki")

        # The restore that 0.3 began waits for the end of the deletion.
        self.api.patch("ConfigMap", "settings", {"metadata": {"finalizers": None}}, "blog")
        wait_for(lambda: self.note_of("blog/data") == "blog", 60, "the restored volume")

        self.assertEqual(self.note_of("shop/data"), "saved")
        self.ctl("trash", "restore", self.recorded["trash"]["shop/data"]["id"], "--replace")
        self.assertEqual(self.note_of("shop/data"), "unsaved")

    def test_deployments_exports_and_a_worker_continue(self) -> None:
        def deployments() -> dict[str, dict]:
            return {each["name"]: each for each in self.api.call("GET", DEPLOYMENTS)["items"]}
        recorded = {each["name"]: each for each in self.recorded["deployments"]}
        # Newer fields, with their defaults.
        recorded["shop"]["options"].update(takenBackup="", upgradesDatabase=False, keepsMajor=False, loadsDump=False)
        recorded["shop"].update(action="", undo="")
        self.assertEqual(wait_for_api(deployments, 30, "the API")["shop"], recorded["shop"])
        self.assertEqual(deployments()["slow"]["id"], recorded["slow"]["id"])
        self.api.call("PATCH", f"{DEPLOYMENTS}/slow/slow", {})
        wait_for(lambda: deployments()["slow"]["phase"] == "Failed", 60, "the aborted deployment ends")

        self.ctl("store", "import", str(self.root / "store.json"), "--to", "/copy", "--yes")
        self.assertEqual(self.ctl("store", "get", "/copy/colour").strip(), "blue")
        subprocess.run(["etcdctl", "--endpoints", self.agent.endpoint(), "del", "/app/shape"], check=True,
                       env={**os.environ, "ETCDCTL_API": "3"})
        self.ctl("kv", "import", str(self.root / "kv.jsonl"), "--yes")
        self.assertIn("round", self.ctl("kv", "get", "/app/shape"))

        worker = BareAgent("node-2", "127.0.0.163")
        self.addCleanup(worker.stop)
        worker.environment = {**self.clock, "QD_CONTAINERS": "off"}
        Path(worker.dir, "state").symlink_to(self.root / "worker")
        identity = self.root / "worker/worker/worker.json"
        stored = json.loads(identity.read_text())
        stored["voters"][0]["address"] = self.agent.address
        identity.write_text(json.dumps(stored))
        worker.start("--address", worker.address)
        wait_for(lambda: "Connected to voter" in worker.log(), 30, "the worker connects")


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """The recording runs only by its name."""
    return loader.loadTestsFromTestCase(StoredData)


if __name__ == "__main__":
    main()
