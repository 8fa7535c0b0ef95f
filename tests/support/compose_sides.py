# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one scenario with docker-compose and with `qdctl compose`, on the same node, and compares what it saw."""
import json
import os
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from kube_case import KubeCase
from qdtest import SOURCE, program, wait_for

DOCKER_COMPOSE = os.path.join(SOURCE, "build/compose-tools/bin/docker-compose")
IDLE = "trap 'exit 0' TERM; sleep 1000 & wait"


@dataclass
class Side:
    directory: Path
    command: list[str]
    is_docker: bool
    seen: list[tuple[str, object]] = field(default_factory=list)

    def write(self, files: dict[str, str | dict]) -> None:
        for name, content in files.items():
            (self.directory / name).parent.mkdir(parents=True, exist_ok=True)
            (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def run(self, *words: str, check: bool = True, stdin: str = "") -> subprocess.CompletedProcess:
        run = subprocess.run([*self.command, *words], cwd=self.directory, input=stdin, capture_output=True, text=True,
                             timeout=240, check=False)
        if check and run.returncode != 0:
            raise AssertionError(f"{self.directory}: {words} exited {run.returncode}: {run.stdout}{run.stderr}")
        return run

    def up(self, *words: str) -> None:
        self.run("up", "-d", *words)

    def note(self, what: str, value: object) -> None:
        """Records a value that must be the same on both sides."""
        self.seen.append((what, value))

    def observe(self, service: str, script: str) -> None:
        """Records the output of a script, which is repeated until it succeeds."""
        def attempt() -> subprocess.CompletedProcess | None:
            run = self.run("exec", "-T", service, "sh", "-ec", script, check=False)
            return run if run.returncode == 0 else None
        self.note(script, wait_for(attempt, 60, f"{self.directory}: {service}: {script}").stdout)

    def observe_running(self, *services: str) -> None:
        self.note("running", [name for name in services
                              if self.run("exec", "-T", name, "true", check=False).returncode == 0])


class BothSidesCase(KubeCase):
    """Imported images reach both sides. Docker is the daemon of node 1, which also builds for qdctl."""

    NETWORK = "own"

    def side(self, name: str, is_docker: bool) -> Side:
        root = self.cluster.dir
        directory = Path(root, "docker-side" if is_docker else "our-side", name)
        directory.mkdir(parents=True)
        in_node = [program("quarterdeckd"), "local", "shell", "--dir", root, "--node", "1", "--",
                   "env", "-i", f"--chdir={directory}", "PATH=/usr/bin:/bin", f"HOME={root}",
                   "DOCKER_HOST=unix:///run/docker.sock", "DOCKER_BUILDKIT=0"]
        if is_docker:
            return Side(directory, [*in_node, DOCKER_COMPOSE], True)
        builder = Path(root, "builder")
        builder.write_text(f'#!/bin/sh\nexec {shlex.join(in_node)} /usr/bin/docker "$@"\n')
        builder.chmod(0o755)
        return Side(directory, ["env", f"QD_BUILDER={builder}", f"TMPDIR={root}", program("qdctl"),
                                "--config", self.config_directory(), "compose"], False)

    def compare(self, name: str, scenario: Callable[[Side], None]) -> list[object]:
        """Runs the project `name` on one side after the other, and returns the values that both have seen."""
        docker, ours = self.side(name, True), self.side(name, False)
        for side in (docker, ours):
            try:
                scenario(side)
            finally:
                side.note("down", side.run("down", "-v", check=False).returncode)
        self.maxDiff = None
        self.assertEqual(ours.seen, docker.seen)
        return [value for _, value in ours.seen[:-1]]
