# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that write a file fail on a full disk, and leave the old file as it was."""
import subprocess
from pathlib import Path

from bare_agents import BareAgent
from local_cluster import put
from qdtest import Case, main, program, proves
from small_disk import SmallDisk, own_mounts


class FullDiskFiles(Case):
    @classmethod
    def setUpClass(cls):
        own_mounts()
        cls.agent = BareAgent("writer", "127.0.0.210")
        cls.addClassCleanup(cls.agent.stop)
        cls.agent.init().start().await_health()
        put(cls.agent.endpoint(), "/greeting", "hello")
        cls.config = f"{cls.agent.dir}/console"
        subprocess.run([program("qdctl"), "--config", cls.config, "pair", *cls.pairing()], check=True)

    @classmethod
    def pairing(cls):
        token = cls.agent.must("token", *cls.agent.places(), "--kind", "console", "--role", "admin")
        return [token, "--address", cls.agent.address]

    def setUp(self):
        super().setUp()
        self.disk = SmallDisk(f"{self.agent.dir}/small", 1)
        self.addCleanup(self.disk.unmount)
        self.root = Path(self.disk.folder)

    def files(self):
        return {path: path.read_bytes() for path in self.root.rglob("*")
                if path.is_file() and path.name not in ("filler", "lock")}

    def check_fails_without_loss(self, name, *words):
        before = self.files()
        self.disk.fill()
        run = subprocess.run([program(name), *words], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(run.returncode, 1, run.stderr)
        self.assertIn("No space left on device", run.stderr)
        self.assertEqual(self.files(), before)

    def check_keeps(self, *words):
        (self.root / "old").write_text("old")
        self.check_fails_without_loss("qdctl", "--config", self.config, *words, str(self.root / "old"))

    @proves()
    def test_store_export(self):
        self.check_keeps("store", "export", "/", "-o")

    @proves()
    def test_capture(self):
        self.check_keeps("capture", "--duration", "1")

    @proves()
    def test_profile_and_its_key(self):
        self.check_fails_without_loss("qdctl", "--config", str(self.root), "pair", *self.pairing())

    @proves()
    def test_identity_and_keys(self):
        self.check_fails_without_loss("quarterdeckd", "init", "--state", f"{self.root}/state", "--machine-id", "a" * 32)

    @proves()
    def test_certificate_authority(self):
        self.check_fails_without_loss("quarterdeckd", "authority", f"{self.root}/ca")

    @proves()
    def test_backup(self):
        self.check_fails_without_loss("quarterdeckd", "backup", *self.agent.places(), "--backup-dir", f"{self.root}/b")


if __name__ == "__main__":
    main()
