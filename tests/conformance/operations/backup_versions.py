# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's restic and that of the archive take turns on one target, as in a cluster with both kinds of node."""
import json
import os
import subprocess
import unittest.mock

import unstable_programs
from backup import KEEP_ONE, PASSWORD
from backup_files import FilesCase
from qdtest import main, proves, wait_for

OLD, NEW = "/usr/bin/restic", "restic-unstable"
DESCRIBE = "cd /data; md5sum kept changed; stat -c '%N %a %u %h' *"


class Versions(FilesCase):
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
            command = ["-n", "shop", "exec", "web", "--", "sh", "-c", DESCRIBE]
            wait_for(lambda: self.kubectl(*command, check=False).stdout == saved, 60, f"the files, from {reader}")
        self.assertEqual(json.loads(self.read_cluster("cat", "config"))["version"], 2)


if __name__ == "__main__":
    main()
