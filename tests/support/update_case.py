# SPDX-License-Identifier: GPL-3.0-or-later
"""Releases and slots of a LocalCluster, for the tests of updates."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import Any, Optional

from local_cluster import LocalCluster
from qdtest import SOURCE, Case, program, wait_for

sys.path.append(os.path.join(SOURCE, "tools"))
import release  # noqa: E402

BUILT_IN_VERSION = re.findall(r"project\(Quarterdeck VERSION (\S+)", Path(SOURCE, "CMakeLists.txt").read_text())[0]
USR_A, USR_B = 3, 4


def build_release(cluster: LocalCluster, version: str, broken: bool = False, padding: int = 0,
                  agent: Optional[bytes] = None) -> str:
    """A tiny signed release whose programs are links to the build tree. `padding` adds that many random bytes, and
    `agent` is a script that replaces quarterdeckd."""
    programs: dict[str, Any] = {name: os.path.abspath(program(name)) for name in release.PROGRAMS}
    if broken or agent:
        programs["quarterdeckd"] = agent or release.BROKEN_AGENT
    if padding:
        programs["padding"] = os.urandom(padding)
    return str(release.pack(Path(program("quarterdeck-update")), Path(cluster.dir), version, programs,
                            "--component", f"quarterdeck {BUILT_IN_VERSION}"))


def build_full_release(cluster: LocalCluster, version: str, broken: bool = False) -> str:
    """The release that `./qd release` builds, with copies of the programs."""
    command = [sys.executable, release.__file__, "--build-dir", str(Path(program("qdctl")).parents[1]),
               "--dir", cluster.dir, *(["--broken"] if broken else []), version]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=300, check=True).stdout.splitlines()[-1]


def update_tool(*words: str) -> str:
    return subprocess.run([program("quarterdeck-update"), *words], stdout=subprocess.PIPE, text=True, timeout=120,
                          check=True).stdout


class UpdateCase(Case):
    """One cluster for the class. Nodes are numbered from 1."""
    count = 1
    workers = 0
    base = "127.0.0.31"
    network = "shared"
    flags: tuple[str, ...] = ()  # of `quarterdeckd local up`
    cluster: LocalCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.cluster = LocalCluster(cls.count, cls.base, cls.network, cls.workers)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start(*cls.flags)

    def sh(self, number: int, script: str) -> str:
        return str(self.cluster.in_node(number, "sh", "-ec", script).stdout.strip())

    def publish(self, version: str, channel: str = "stable", **options: Any) -> str:
        """Builds a tiny release and publishes it. Returns its path. See build_release() for the options."""
        path = build_release(self.cluster, version, **options)
        self.cluster.ctl("release", "publish", path, "--channel", channel, timeout=180)
        return path

    def read_pairs(self, number: int, path: str) -> dict[str, str]:
        """A KEY=VALUE file in the node; empty while the node is down."""
        lines = self.cluster.in_node(number, "cat", path, check=False).stdout.splitlines()
        return {key: value.strip('"') for key, _, value in (line.partition("=") for line in lines)}

    def version(self, number: int) -> Optional[str]:
        """VERSION_ID of the node's /etc/os-release."""
        return self.read_pairs(number, "/etc/os-release").get("VERSION_ID")

    def boot_record(self, number: int) -> dict[str, str]:
        return self.read_pairs(number, "/run/quarterdeck/boot.env")

    def boot_id(self, number: int) -> str:
        return Path(self.cluster.dir, f"node-{number}/etc/boot-id").read_text(encoding="ascii").strip()

    def host_log(self, number: int) -> str:
        """It has a line for each boot of a release and for each failed trial."""
        return Path(self.cluster.dir, f"node-{number}/host.log").read_text(encoding="utf-8")

    def disk(self, number: int) -> str:
        return os.path.join(self.cluster.dir, f"node-{number}", "disk.img")

    def slot_flags(self, number: int, partition: int) -> tuple[int, ...]:
        """Priority, tries and successful."""
        return tuple(int(update_tool("cgpt", "show", "-i", str(partition), flag, self.disk(number)))
                     for flag in ("-P", "-T", "-S"))

    def status(self, number: int) -> dict[str, Any]:
        """The node's row of `qdctl update status`; empty if it is unavailable or stale."""
        run = self.cluster.ctl("update", "status", "--json", check=False)
        rows = json.loads(run.stdout)["items"] if run.stdout.strip() else []
        return next((row for row in rows if row["nodeName"] == f"node-{number}" and not row.get("stale")), {})

    def wait_status(self, number: int, seconds: int = 60, **fields: Any) -> dict[str, Any]:
        """Waits until the node's row has these values, such as state="NeedReboot". Returns the row."""
        def matching() -> Optional[dict[str, Any]]:
            row = self.status(number)
            return row if all(row.get(name) == value for name, value in fields.items()) else None
        return dict(wait_for(matching, seconds, f"{fields} on node {number}"))

    def wait_version(self, number: int, version: str, seconds: int = 60) -> None:
        wait_for(lambda: self.version(number) == version, seconds, f"version {version} on node {number}")
