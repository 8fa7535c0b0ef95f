# SPDX-License-Identifier: GPL-3.0-or-later
"""Targets that fail in the middle of a backup: a full SFTP server, and a frozen S3 server."""
import signal
import subprocess

from backup import RCLONE, BackupCase, listens
from backup_files import FilesCase
from qdtest import main, program, proves, wait_for


class FullSftp(FilesCase):
    @proves("DATA2")
    def test_it_is_reported_and_keeps_no_unused_data(self) -> None:
        for name in ("host", "user"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.files / name], check=True)
        config = self.file("sshd_config", (
            f"ListenAddress 127.0.0.1:2222\nHostKey {self.files}/host\nAuthorizedKeysFile {self.files}/user.pub\n"
            "StrictModes no\nPidFile none\nPermitUserRC no\nSubsystem sftp internal-sftp\n"))
        self.cluster.in_node(1, "sh", "-c", f"mkdir -p /run/sshd && /usr/sbin/sshd -f {config}")
        (self.files / "sftp").symlink_to(self.directory)
        self.backup("target", f"sftp://root@127.0.0.1:2222{self.files}/sftp", *self.secret,
                    "--ssh-key-file", self.files / "user", "--ssh-known-hosts",
                    self.file("known", "[127.0.0.1]:2222 " + (self.files / "host.pub").read_text()))
        self.start_shop()
        self.shell("echo first >/data/note")
        first = self.backup("create")["id"]

        self.disk.fill(leave=60 << 20)
        before = self.used_mebibytes()
        self.shell("head -c 90000000 /dev/urandom >/data/large")
        self.refused("shop/data: node-1: the target is full", "backup", "create")
        self.assertLess(self.used_mebibytes(), before + 2)
        self.await_problems("backup.failed")
        self.assertEqual(self.backup("verify", first)["state"], "complete")
        self.shell("rm /data/large")
        self.assertEqual(self.backup("create")["state"], "complete")


class FrozenS3(BackupCase):
    @proves("DATA2")
    def test_it_fails_the_backup_and_frees_the_lock(self) -> None:
        (self.files / "s3").mkdir()
        server = self.enterContext(subprocess.Popen(
            [RCLONE, "serve", "s3", "--addr", "127.0.0.1:9000", "--auth-key", "test,s3-secret", self.files / "s3"],
            stderr=subprocess.DEVNULL, env={"HOME": str(self.files)}))
        self.addCleanup(server.kill)
        wait_for(lambda: listens(9000), 30, "the server")
        self.backup("target", "s3:http://127.0.0.1:9000/bucket", *self.secret, "--s3-key-id", "test",
                    "--s3-secret-file", self.file("s3-secret", "s3-secret"))
        creation = self.enterContext(subprocess.Popen(
            [program("qdctl"), "--config", self.config_directory(), "backup", "create"],
            stderr=subprocess.PIPE, text=True))
        self.addCleanup(creation.kill)
        self.assertIn("Saving the store", creation.stderr.readline())
        server.send_signal(signal.SIGSTOP)
        self.assertEqual(creation.wait(260), 3)  # as for any target that cannot be reached
        self.assertIn("the target does not respond", creation.stderr.read())
        self.await_problems("backup.failed")
        server.send_signal(signal.SIGCONT)
        self.assertEqual(self.backup("create")["state"], "complete")
        self.await_problems()


if __name__ == "__main__":
    main()
