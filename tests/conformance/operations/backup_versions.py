# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's restic and that of the archive take turns on one target, as in a cluster with both kinds of node."""
import contextlib
import http.client
import http.server
import json
import os
import subprocess
import threading
import unittest.mock

import unstable_programs
from backup import KEEP_ONE, PASSWORD, RCLONE, BackupCase, listens
from backup_files import FilesCase
from qdtest import main, proves, wait_for

OLD, NEW = "/usr/bin/restic", "restic-unstable"
DESCRIBE = "cd /data; md5sum kept changed; stat -c '%N %a %u %h' *"


class PrefixPolicy(http.server.BaseHTTPRequestHandler):
    """In front of an S3 server, it allows only the objects below site/, and listings of them."""

    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if not self.path.startswith("/bucket/site/") and "prefix=site%2F" not in self.path:
            self.wfile.write(b"HTTP/1.0 403 Forbidden\r\n\r\n<Error><Code>AccessDenied</Code></Error>")
            return
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 9000)) as origin:
            origin.request(self.command, self.path, body, dict(self.headers))
            reply = origin.getresponse()
            head = "".join(f"{name}: {value}\r\n" for name, value in reply.getheaders() if name != "Transfer-Encoding")
            self.wfile.write(f"HTTP/1.0 {reply.status} X\r\n{head}\r\n".encode() + reply.read())

    do_HEAD = do_PUT = do_POST = do_DELETE = do_GET


class VersionsCase(BackupCase):
    @classmethod
    def setUpClass(cls) -> None:
        directory = cls.enterClassContext(unstable_programs.programs())
        cls.restic = directory / "restic"
        cls.restic.rename(directory / NEW)
        cls.enterClassContext(unittest.mock.patch.dict(os.environ, PATH=f"{directory}:{os.environ['PATH']}"))
        super().setUpClass()

    def use(self, program: str) -> None:
        self.restic.unlink(missing_ok=True)
        self.restic.symlink_to(program)

    def read_cluster(self, *words: str) -> bytes:
        return subprocess.check_output([self.restic, "-q", "--no-cache", "-r", self.directory / "cluster", *words],
                                       env={"RESTIC_PASSWORD": PASSWORD})


class S3(VersionsCase):
    @proves()
    def test_an_s3_key_may_be_limited_to_a_prefix(self) -> None:
        (self.files / "s3/bucket").mkdir(parents=True)
        server = self.enterContext(subprocess.Popen(
            [RCLONE, "serve", "s3", "--addr", "127.0.0.1:9000", "--auth-key", "test,s3-secret", self.files / "s3"],
            stderr=subprocess.DEVNULL, env={"HOME": str(self.files)}))
        self.addCleanup(server.kill)
        wait_for(lambda: listens(9000), 30, "the server")
        policy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), PrefixPolicy))
        threading.Thread(target=policy.serve_forever, daemon=True).start()
        self.addCleanup(policy.shutdown)
        self.use(NEW)
        self.backup("target", f"s3:http://127.0.0.1:{policy.server_port}/bucket/site", *self.secret,
                    "--s3-key-id", "test", "--s3-secret-file", self.file("s3-secret", "s3-secret"))
        self.assertEqual(self.backup("create")["state"], "complete")


class Mixed(VersionsCase, FilesCase):
    @proves()
    def test_each_restores_what_the_other_has_written_and_pruned(self) -> None:
        self.start_shop()
        change = "head -c 9000000 /dev/urandom >/data/changed"
        self.shell(f"cd /data; seq 99999 >kept; chown 7 kept; chmod 640 kept; ln kept hard; ln -s kept link; {change}")
        self.use(NEW)
        self.backup("target", self.directory, *self.secret)
        self.backup("schedule", *KEEP_ONE)
        self.backup("create")
        for writer, reader in ((NEW, OLD), (OLD, NEW)):
            self.use(writer)
            self.shell(change)
            saved = self.shell(DESCRIBE)
            made = self.backup("create")
            self.assertLess(sum(pack.stat().st_size for pack in self.directory.glob("volumes/*/data/*/*")), 10_000_000)
            self.use(reader)
            self.assertIn(made["id"], self.restore(self.directory, *self.secret, "--list").stdout)
            self.read_cluster("check", "--read-data")
            self.shell("rm /data/*")
            self.backup("restore", "shop/data", "--replace")
            self.wait_gone("Pod", "web", "shop")
            self.start_web()
            self.assertEqual(self.shell(DESCRIBE), saved, reader)
        self.assertEqual(json.loads(self.read_cluster("cat", "config"))["version"], 2)


if __name__ == "__main__":
    main()
