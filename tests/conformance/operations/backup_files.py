# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of a backup, its deletion, and the advice to take one."""
import hashlib
import json
import os
import signal
import subprocess
import tempfile
from pathlib import Path

from backup import BackupCase
from kube_case import container, manifest, pod
from qdtest import main, program, proves, wait_for

CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
ODD = "-a \x1b[31m\n*"
FILES = r"""cd /data; mkdir -p docs/deep empty; echo first >docs/note; echo deep >docs/deep/file; : >nothing
echo 'echo run' >tool; chmod 4755 tool; touch -d '2020-02-03 04:05:06' tool; head -c 40000000 /dev/urandom >large
ln -s /etc docs/out; ln -s note docs/link; mkfifo pipe; echo odd >"docs/$1"; echo raw >docs/$(printf '\377')"""


class FilesCase(BackupCase):
    NETWORK = "own"

    def start_shop(self) -> None:
        self.api.create(manifest("Namespace", "shop"))
        self.api.create(manifest("PersistentVolumeClaim", "data", namespace="shop", spec=CLAIM))
        self.start_web()

    def start_web(self) -> None:
        self.api.create(pod("web", container(volumeMounts=[{"name": "data", "mountPath": "/data"}]), namespace="shop",
                            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]))
        self.wait_ready("web", "shop", seconds=90)

    def shell(self, script: str, *words: str) -> str:
        return self.kubectl("-n", "shop", "exec", "web", "--", "sh", "-ec", script, "sh", *words).stdout

    def used_mebibytes(self) -> float:
        return 256 - self.disk.free() / 2**20


class Files(FilesCase):
    first: str

    def setUp(self) -> None:
        self.here = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def command(self, role: str, *words: str) -> list[str]:
        return [program("qdctl"), "--config", self.config_directory(role), *words]

    def as_role(self, role: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(self.command(role, *words), cwd=self.here, capture_output=True, text=True, timeout=200)

    def listed(self, *words: str) -> dict[str, dict]:
        lines = self.ctl("backup", "files", *words, "--json").stdout.splitlines()
        return {entry["path"]: entry for entry in map(json.loads, lines)}

    def get(self, path: str, *words: str) -> Path:
        return Path(self.backup("get", "shop/data", path, "--to", self.here, *words)["path"])

    def advice(self) -> list[str]:
        return [each["rule"] for each in json.loads(self.ctl("cluster", "health", "--json").stdout)["advice"]]

    @proves()
    def test_1_a_volume_without_backups_gets_advice_that_fails_nothing(self) -> None:
        self.assertEqual(self.advice(), [])
        self.start_shop()
        health = self.ctl("cluster", "health", "--strict", "--wait", "60")
        self.assertEqual(health.stdout, "healthy: 1 nodes ready, leader node-1\n")
        self.assertRegex(health.stderr, r"advice +Volumes are not backed up\n.*no target. At risk: shop/data")
        self.assertRegex(self.ctl("doctor").stdout, r"(?m)^advice +Volumes are not backed up")
        report = json.loads(self.ctl("doctor", "--json").stdout)
        self.assertEqual((report["checks"][-1]["status"], len(report["advice"])), ("passed", 1))
        self.backup("target", self.directory, *self.secret)
        self.assertEqual(self.advice(), ["backup.none"])
        self.shell(FILES, ODD)
        type(self).first = self.backup("create")["id"]
        self.assertEqual(self.advice(), [])

    @proves()
    def test_2_files_are_listed(self) -> None:
        self.assertEqual(list(self.listed()), ["shop/data"])
        top = self.listed("shop/data")
        self.assertEqual({path: entry["type"] for path, entry in top.items()}, {
            "docs": "dir", "empty": "dir", "large": "file", "nothing": "file", "pipe": "fifo", "tool": "file"})
        self.assertEqual((top["large"]["sizeBytes"], top["tool"]["mode"]), (40_000_000, 0o755))
        self.assertLessEqual({"docs/deep/file", f"docs/{ODD}"}, set(self.listed("shop/data", "/docs/", "-r")))
        self.assertNotIn("\x1b", self.ctl("backup", "files", "shop/data", "docs").stdout)
        self.refused("has no docs/out/passwd in shop/data", "backup", "files", "shop/data", "docs/out/passwd")
        self.refused("Invalid path", "backup", "files", "shop/data", "docs/../..")
        self.refused("No backup of this cluster has the volume shop/date", "backup", "files", "shop/date")

    @proves()
    def test_3_a_file_comes_back_and_replaces_nothing(self) -> None:
        self.shell("echo second >/data/docs/note")
        self.backup("create")
        self.assertEqual(self.get("docs/note").read_text(), "second\n")
        again = self.ctl("backup", "get", "shop/data", "docs/note", "--backup", self.first, "--to", self.here)
        self.assertIn("note exists, and is unchanged", again.stdout)
        self.assertEqual([(self.here / name).read_text() for name in ("note", "note.1")], ["second\n", "first\n"])
        self.assertEqual(hashlib.sha256(self.get("large").read_bytes()).hexdigest(),
                         self.shell("sha256sum /data/large").split()[0])
        tool = self.get("tool").stat()
        self.assertEqual((tool.st_mode & 0o7777, tool.st_mtime), (0o700, 1580702706))
        self.assertEqual((self.get("nothing").read_text(), self.get(f"docs/{ODD}").read_text()), ("", "odd\n"))

    @proves()
    def test_4_a_directory_keeps_its_links_and_names(self) -> None:
        docs = self.get("docs")
        self.assertEqual(sorted(os.listdir(bytes(docs))), [ODD.encode(), b"deep", b"link", b"note", b"out", b"\xff"])
        self.assertEqual(((docs / "deep/file").read_text(), os.readlink(docs / "out")), ("deep\n", "/etc"))
        self.assertEqual(os.listdir(self.get("empty")), [])
        self.assertEqual(os.listdir(self.get("docs/deep")), ["file"])
        self.assertEqual((self.get("/") / "tool").stat().st_mode & 0o7000, 0)
        self.refused("is a symlink", "backup", "get", "shop/data", "docs/out", "--to", self.here)
        self.refused("missing", "backup", "get", "shop/data", "docs", "--to", self.here / "missing")
        self.assertEqual(sorted(os.listdir(self.here)), ["data", "deep", "docs", "empty"])

    @proves()
    def test_5_an_interrupted_or_damaged_download_leaves_nothing(self) -> None:
        with subprocess.Popen(self.command("admin", "backup", "get", "shop/data", "large"), cwd=self.here) as download:
            wait_for(lambda: any(each.stat().st_size for each in self.here.glob(".qd-*/data")), 60, "the first bytes")
            download.send_signal(signal.SIGINT)
        self.assertEqual((download.returncode, os.listdir(self.here)), (130, []))
        pack = max(self.directory.glob("volumes/*/data/*/*"), key=lambda path: path.stat().st_size)
        sound = pack.read_bytes()
        self.addCleanup(pack.write_bytes, sound)
        pack.write_bytes(sound[::-1])
        self.refused("damaged", "backup", "get", "shop/data", "large", "--to", self.here)
        self.assertEqual(os.listdir(self.here), [])

    @proves()
    def test_6_a_script_reads_a_file(self) -> None:
        script = """const reading = cluster.api.backup.readFile({name: "shop/data", path: "docs/note"}, line => {
            if (line.data) print(line.data.trim());
            if (line.backup) reading.stop();
        });"""
        self.assertEqual(self.ctl("run", "-e", script).stdout, "second\n")

    @proves()
    def test_7_roles(self) -> None:
        for role, words in (("viewer", ["files", "shop/data"]), ("viewer", ["get", "shop/data", "tool"]),
                            ("operator", ["delete", "--yes", self.first])):
            self.assertIn("role", self.as_role(role, "backup", *words).stderr)
        self.assertEqual(self.as_role("operator", "backup", "get", "shop/data", "docs/note").returncode, 0)
        self.assertRegex(self.ctl("audit").stdout, r"backup.readFile.*shop/data.*docs/note")
        self.shell("rm /data/large")
        self.backup("create")
        self.api.delete("Namespace", "shop")
        self.wait_gone("Namespace", "shop", seconds=90)
        self.assertIn("Only an admin", self.as_role("operator", "backup", "files", "shop/data").stderr)
        self.assertIn("docs", self.listed("shop/data"))

    @proves()
    def test_8_a_deletion_frees_only_what_no_other_backup_has(self) -> None:
        first, second, third = (each["id"] for each in self.backup("list")["items"])
        self.refused("has no backup 20200101-000000", "backup", "delete", "-y", "20200101-000000")
        self.refused("pass --yes", "backup", "delete", first)
        self.refused("pass {yes: true}", "run", "-e", f"cluster.backup('{first}').remove()")
        self.assertIn("deleted permanently", self.ctl("backup", "delete", "-y", first).stderr)
        self.assertEqual(self.backup("verify", second)["state"], "complete")
        before = self.used_mebibytes()
        with subprocess.Popen(self.command("admin", "backup", "delete", "-y", second),
                              stderr=subprocess.PIPE) as deletion:
            next(line for line in deletion.stderr if b"Freeing the space" in line)
            os.kill(self.cluster.agent_pid(1), signal.SIGKILL)
        wait_for(lambda: self.ctl("backup", "delete", "-y", second, check=False).returncode == 0, 120,
                 "the repetition")
        self.assertLess(self.used_mebibytes(), before - 35)
        self.assertEqual([each["id"] for each in self.backup("list")["items"]], [third])
        self.assertEqual(self.backup("verify")["state"], "complete")
        self.assertIn("the only backup", self.ctl("backup", "delete", "-y", third).stderr)
        self.assertIn("Last success:  never", self.ctl("backup", "status").stdout)
        self.assertLess(self.used_mebibytes(), 1)


if __name__ == "__main__":
    main()
