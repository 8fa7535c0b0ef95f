# SPDX-License-Identifier: GPL-3.0-or-later
"""The agent opens version 1 of backups, encrypted values, usage history and settings (docs/compatibility.md).

`stored_operations.py Recording` wrote the fixture. Its keys belong to no real cluster. tst_autonomy opens its
checkpoint.
"""
import base64
import functools
import json
import operator
import os
import shutil
import subprocess
import tarfile
import time
import unittest
from pathlib import Path

import fake_clock
from bare_agents import BareAgent
from kube_case import KubeCase, container, manifest, path_of, pod
from local_cluster import call
from qdtest import Case, main, program, wait_for

FIXTURE = Path(__file__).with_name("operations-format-1.tar.xz")
PASSWORD = "fixture password"
SECRET = {"word": base64.b64encode(b"sesame").decode()}
STATE = ("identity.json", "pki", "wal", "encryption", "usage-history")
RECORDED_MEMORY_BYTES = 25_122_816
MEMORY_SCRIPT = """const history = cluster.api.metrics.history({rangeSeconds: 7200});
print(JSON.stringify(history.series.find(each => each.name === "memoryBytes").values.filter(value => value > 0)));"""

# A command, the path to an object in its output, and the fields that the recording has set.
SETTINGS = (
    ("address pool list", ("items", 0), {"name": "lan", "ranges": "192.168.231.100/30", "manual": True}),
    ("address list", ("items", 0), {"owner": "api", "address": "192.168.231.101"}),
    ("certificate issuer", (), {"kind": "cluster"}),
    ("ingress status", ("settings",), {"enabled": True, "httpPort": 8081}),
    ("autonomy status", (), {"enabled": True}),
    ("monitoring status", ("settings",), {"logTarget": "journal"}),
    ("backup status", (), {"schedule": "yearly", "keepLast": 5}),
    ("backup list", ("items", 0), {"state": "complete", "volumes": ["default/data"]}))


class Recording(KubeCase):
    NETWORK = "own"

    def runTest(self) -> None:
        root = Path(self.cluster.dir)
        saved = root / "fixture"
        (saved / "backups").mkdir(parents=True)
        (saved / "password").write_text(PASSWORD)
        (root / "idle.service").write_text("[Service]\nExecStart=/bin/sleep 100000\n")
        self.api.create(manifest("Secret", "before", data=SECRET))
        for command in ("access rotate-ca", "encryption rotate", "address pool set lan 192.168.231.100/30 --manual",
                        "address api set 192.168.231.101", "certificate issuer cluster", "autonomy enable",
                        "ingress enable --http-port 8081", "monitoring logs enable journal",
                        f"unit submit {root}/idle.service", "unit start idle.service"):
            self.cluster.ctl(*command.split(), timeout=200)
        for name in ("authority.pem", "certificate.pem"):
            (root / "console" / name).unlink()
        self.api = self.client()
        self.api.create(manifest("Secret", "after", data=SECRET))
        self.api.create(manifest("PersistentVolumeClaim", "data", spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}))
        self.api.create(pod("writer", container(script="echo kept >/data/note", volumeMounts=[
            {"name": "data", "mountPath": "/data"}]), restartPolicy="Never",
            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))
        self.wait_phase("writer", "Succeeded")
        self.api.create(pod("web", container(envFrom=[{"secretRef": {"name": "after"}}])))
        self.wait_ready("web")
        wait_for(lambda: {"state": "Ready", "pods": 1, "units": 1}.items() <= json.loads(
            self.cluster.ctl("autonomy", "status", "--json").stdout)["nodes"][0].items(), 60, "the checkpoint")
        shutil.copytree(root / "node-1/state/autonomy", saved / "state/autonomy")
        self.kubectl("delete", "pods", "web", "writer")
        self.cluster.ctl("image", "rm", "busybox:latest")  # it would be most of the fixture
        self.cluster.ctl("backup", "target", str(saved / "backups"), "--password-file", str(saved / "password"))
        self.cluster.ctl("backup", "schedule", "yearly", "--keep-last", "5")
        self.cluster.ctl("backup", "create", timeout=300)
        self.cluster.local("down")
        (saved / "time").write_text(str(int(time.time())))
        (saved / "machine-id").write_text(json.loads((root / "node-1/node.json").read_text())["machineId"])
        with tarfile.open(FIXTURE, "x:xz") as archive:
            archive.add(saved, ".")
            for name in STATE:
                archive.add(root / "node-1/state" / name, f"./state/{name}")


class FixtureCase(Case):
    """An agent on the state in ARCHIVE."""

    ARCHIVE = FIXTURE

    def setUp(self) -> None:
        super().setUp()
        self.agent = BareAgent("node-1", "127.0.0.162")
        self.addCleanup(self.agent.stop)
        self.root = Path(self.agent.dir)
        subprocess.run(["tar", "--extract", "--no-same-owner", "--file", self.ARCHIVE], cwd=self.root, check=True)
        # Certificates and usage history expire, so the programs run half an hour after the recording.
        offset = int((self.root / "time").read_text()) + 1800 - int(time.time())
        self.clock = fake_clock.environment(f"{offset:+d}")
        self.agent.environment = {**self.clock, "QD_KUBE_INSECURE_PORT": "8080", "QD_CONTAINERS": "off"}

    def ctl(self, *words: str, check: bool = True) -> str:
        run = subprocess.run([program("qdctl"), "--config", self.root / "qdctl", *words], capture_output=True,
                             text=True, timeout=300, check=False, env={**os.environ, **self.clock})
        self.assertFalse(check and run.returncode, run.stderr)
        return run.stdout

    def shown(self, *words: str) -> dict:
        return json.loads(self.ctl(*words, "--json", check=False))

    def start(self) -> None:
        self.agent.start("--address", self.agent.address).await_health()
        token = self.agent.must("token", *self.agent.places(), "--kind", "console", "--role", "admin", env=self.clock)
        self.ctl("pair", token, "--address", self.agent.address)


class StoredOperations(FixtureCase):
    def assert_secrets_and_settings(self) -> None:
        for name in ("before", "after"):
            body = call(f"http://{self.agent.address}:8080", "GET", path_of("Secret", name))[1]
            self.assertEqual(json.loads(body).get("data"), SECRET, body)
        # A restored voter first deletes its old log entries and snapshots.
        wait_for(lambda: self.shown("encryption", "status")["items"][0]["state"] == "on", 30, "encryption is on")
        for command, path, expected in SETTINGS:
            with self.subTest(command):
                shown = functools.reduce(operator.getitem, path, self.shown(*command.split()))
                self.assertEqual({key: shown[key] for key in expected}, expected)
        self.assertIn("BEGIN CERTIFICATE", self.ctl("certificate", "ca"))

    def test_a_node_starts_with_its_state(self) -> None:
        self.start()
        self.assert_secrets_and_settings()
        (self.root / "memory.js").write_text(MEMORY_SCRIPT)
        self.assertEqual(json.loads(self.ctl("run", str(self.root / "memory.js")))[0], RECORDED_MEMORY_BYTES)

    def test_the_backup_is_restored(self) -> None:
        shutil.rmtree(self.root / "state")
        self.agent.must("restore", str(self.root / "backups"), "--password-file", str(self.root / "password"),
                        *self.agent.setup(), env=self.clock)
        self.start()
        self.assert_secrets_and_settings()
        self.assertTrue(self.shown("backup", "verify")["verified"])  # it also reads the volume's repository
        self.assertEqual(self.shown("backup", "status")["pendingVolumes"], ["default/data"])


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    """The recording runs only by its name."""
    return loader.loadTestsFromTestCase(StoredOperations)


if __name__ == "__main__":
    main()
