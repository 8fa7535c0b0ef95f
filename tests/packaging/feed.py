# SPDX-License-Identifier: GPL-3.0-or-later
"""Writing and renewing the release feed, and how a node's download uses its hashes."""
import hashlib
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from feed_site import FeedSite
from qdtest import SOURCE, Case, main

ARCHIVE = "quarterdeck-node_2.0.0_amd64.tar.gz"
# A stand-in for /opt/quarterdeck and /etc, which only this script sees. The service tells the kind by its own path.
IN_ARCHIVE = """mount --bind opt /opt; mount --bind etc /etc; cd job
bash /opt/quarterdeck/current/lib/quarterdeck/quarterdeck-upgrade"""
UPGRADE = f"{SOURCE}/resources/systemd/quarterdeck-upgrade"


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)


class Writing(Case):
    def test_an_entry_has_its_files_and_cannot_skip_an_admins_step(self) -> None:
        site = FeedSite(self)
        site.add("0.9.0", needs_admin=True)
        next(site.files.glob("*_0.9.0_*")).unlink()
        for name in ("agent_0.10.0+git2_arm64.deb", "console_0.10.0+git2_amd64.tar.gz"):
            (site.files / f"quarterdeck-{name}").write_text("file")
        site.add("0.10.0+git10", "Notes")
        first, second = site.read()["releases"]
        self.assertEqual(first, {
            "version": "0.10.0+git2", "notes": "Notes", "needsAdmin": False, "minimumVersion": "0.9.0",
            "files": [{"name": "quarterdeck-agent_0.10.0+git2_arm64.deb",
                       "sha256": hashlib.sha256(b"file").hexdigest()}]})
        self.assertEqual(second["version"], "0.10.0+git10")
        self.assertIn("has no entry for 0.10.0", site.script("feed.py", site.files, check=False).stderr)

    def test_this_release_has_its_notes(self) -> None:
        site = FeedSite(self)
        version, = re.findall(r"project\(Quarterdeck VERSION (\S+)", Path(SOURCE, "CMakeLists.txt").read_text())
        (site.files / f"quarterdeck-node_{version}+git1_amd64.tar.gz").touch()
        site.script("feed.py", site.files)
        self.assertTrue(site.read()["releases"][0]["notes"])

    def test_this_releases_minimum_is_the_oldest_that_the_programs_work_with(self) -> None:
        version, = re.findall(r"project\(Quarterdeck VERSION (\S+)", Path(SOURCE, "CMakeLists.txt").read_text())
        header = Path(SOURCE, "shared/base/release.h").read_text()
        (major, minor), = re.findall(r"kOldestRelease\{(\d+), (\d+)\}", header)
        entry = json.loads(Path(SOURCE, "packaging/releases.json").read_text())[version]
        self.assertEqual(entry["minimumVersion"], f"{major}.{minor}.0")

    def test_a_renewal_changes_only_the_dates_of_an_intact_feed(self) -> None:
        site = FeedSite(self)
        site.add("1.0.0")
        before = site.read()
        next(site.files.glob("*.tar.gz")).write_text("replaced")
        subprocess.run([f"{SOURCE}/qd", "feed", "dist", "--days", "7"], cwd=site.root, check=True,
                       env={"PATH": os.environ["PATH"], "HOME": str(site.root)})
        after = site.read()
        self.assertEqual(after["releases"], before["releases"])
        self.assertGreater(after["issued"], before["issued"])
        self.assertEqual(after["expires"] - after["issued"], 7 * 86400)
        subprocess.run(["gpgv", "--quiet", "--keyring", site.key, f"{site.feed}.sig", site.feed], check=True)

        site.feed.write_text(json.dumps({**after, "releases": []}))
        self.assertIn("has changed", site.script("feed.py", "--renew", site.files, check=False).stderr)
        self.assertEqual(site.read()["issued"], after["issued"])


class Downloading(Case):
    def setUp(self) -> None:
        super().setUp()
        self.site = FeedSite(self)
        self.root = self.site.root

    def fetch(self, script: str, feed: str) -> str:
        """Runs the upgrade service's download. Returns "staged", or the cause of the failure."""
        job = self.root / "job"
        shutil.rmtree(job, ignore_errors=True)
        write(job / "job.fetch", "1 1.0.0 2.0.0 60\n")
        write(job / "feed", feed)
        subprocess.run(["unshare", "--map-root-user", "--mount", "sh", "-ec", script], cwd=self.root, check=True,
                       env={"PATH": f"{self.root}/bin:{os.environ['PATH']}"}, capture_output=True)
        return "staged" if (job / "done.staged").exists() else (job / "cause").read_text()

    def test_an_archive_comes_from_the_feed_unless_the_node_has_a_source(self) -> None:
        tree = self.root / "opt/quarterdeck/versions/1.0.0"
        write(tree / "lib/quarterdeck/version", "1.0.0")
        write(tree / "lib/quarterdeck/architecture", "amd64")
        write(tree / "share/quarterdeck/quarterdeck.gpg", "")
        shutil.copy(self.site.key, tree / "share/quarterdeck")
        shutil.copy(UPGRADE, tree / "lib/quarterdeck")
        shutil.copy(f"{SOURCE}/packaging/portable/install", tree)
        for tool in ("curl", "gpgv"):
            write(tree / "tools" / tool, f'#!/bin/sh\nexec {shutil.which(tool)} "$@"\n')
        (tree.parents[1] / "current").symlink_to("versions/1.0.0")
        (self.root / "etc").mkdir()
        write(self.root / "quarterdeck-node/lib/quarterdeck/version", "2.0.0")
        write(self.root / "quarterdeck-node/install", "")
        pack = f"tar -czf dist/{ARCHIVE} quarterdeck-node; cd {tree}; sha256sum install >SHA256SUMS"
        subprocess.run(["sh", "-ec", pack], cwd=self.root, check=True)
        archive = self.site.files / ARCHIVE
        self.site.script("sign.sh", "--detach-sign", archive)
        other = f"{'0' * 64} other.deb {self.site.base}/none/other.deb\n"
        listed = f"{hashlib.sha256(archive.read_bytes()).hexdigest()} {ARCHIVE} {self.site.base}/{ARCHIVE}\n"
        wrong = "0" * 64 + listed[64:]

        self.assertEqual(self.fetch(IN_ARCHIVE, other + listed + other), "staged")
        self.assertEqual(self.site.requests, [f"/{ARCHIVE}.sig", f"/{ARCHIVE}"])
        self.assertIn("does not have the hash", self.fetch(IN_ARCHIVE, wrong))
        self.site.requests.clear()
        for unlisted in ("", other):
            self.assertIn("see /etc/quarterdeck/archive-source", self.fetch(IN_ARCHIVE, unlisted))

        write(self.root / "etc/quarterdeck/archive-source", str(self.site.files))
        for feed in ("", other, listed):
            self.assertEqual(self.fetch(IN_ARCHIVE, feed), "staged")
        self.assertIn("does not have the hash", self.fetch(IN_ARCHIVE, wrong))
        self.assertEqual(self.site.requests, [])
        FeedSite(self).script("sign.sh", "--detach-sign", archive)
        self.assertIn("is not signed with the key", self.fetch(IN_ARCHIVE, listed))

    def test_apts_index_must_agree_with_the_feed(self) -> None:
        stand_ins = {"apt-get": "", "dpkg-query": "", "dpkg": "echo amd64", "apt-cache": f"echo SHA256: {'a' * 64}"}
        for name, body in stand_ins.items():
            write(self.root / "bin" / name, f"#!/bin/sh\n{body}\n")
        script = f"cd job; bash {UPGRADE}"
        line = "{} quarterdeck-agent_2.0.0_{}.deb http://127.0.0.1:1/file\n".format
        self.assertEqual(self.fetch(script, ""), "staged")
        self.assertEqual(self.fetch(script, line("b" * 64, "arm64") + line("a" * 64, "amd64")), "staged")
        self.assertIn("does not have the hash", self.fetch(script, line("b" * 64, "amd64")))


if __name__ == "__main__":
    main()
