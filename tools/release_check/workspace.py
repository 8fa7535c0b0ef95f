# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory of a release check: the frozen tree, the records and the locks."""
import fcntl
import json
import subprocess
from collections import defaultdict
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path
from typing import Any

from .plan import Attempt, State


class SetupError(Exception):
    """The check cannot run. Exit status 2."""


def output_of(directory: Path, *command: str) -> str:
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True)
    if result.returncode != 0:
        raise SetupError(f"`{' '.join(command)}` failed in {directory}: {result.stderr.strip()}")
    return result.stdout.rstrip("\n")


class Workspace:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.tree = directory / "tree"
        self.commit = ""
        self.tree_lock = -1
        for name in ("locks", "records"):
            (directory / name).mkdir(parents=True, exist_ok=True)

    def lock(self, owner: ExitStack, name: str, mode: int = fcntl.LOCK_EX | fcntl.LOCK_NB) -> int | None:
        """The descriptor of a lock that lasts as long as `owner`, or None if the lock is taken."""
        file = owner.enter_context((self.directory / "locks" / name).open("w"))
        try:
            fcntl.flock(file, mode)
        except BlockingIOError:
            return None
        return file.fileno()

    def freeze(self, owner: ExitStack, source: Path, revision: str | None) -> None:
        """Checks out the revision, or else keeps the last one. No other run can change it while `owner` lasts."""
        with ExitStack() as entry:
            self.lock(entry, "entry", fcntl.LOCK_EX)
            output_of(self.directory, "git", "init", "--quiet", "tree")
            self.commit = output_of(self.tree, "git", "rev-list", "--ignore-missing", "--max-count=1", "HEAD")
            if changes := output_of(self.tree, "git", "status", "--porcelain"):
                raise SetupError(f"{self.tree} differs from its commit. Undo these changes:\n{changes}")
            if revision or not self.commit:
                self._check_out(source, revision or "HEAD")
            descriptor = self.lock(owner, "tree", fcntl.LOCK_SH)
            assert descriptor is not None
            self.tree_lock = descriptor

    def _check_out(self, source: Path, revision: str) -> None:
        commit = output_of(source, "git", "rev-parse", "--verify", f"{revision}^{{commit}}")
        if commit == self.commit:
            return
        with ExitStack() as change:
            if self.lock(change, "tree") is None:
                raise SetupError(f"Another run is checking {self.commit[:8]} in {self.directory}. "
                                 "Wait for it, or use another --dir.")
            output_of(self.tree, "git", "fetch", "--quiet", str(source), commit)
            output_of(self.tree, "git", "checkout", "--quiet", "--detach", commit)
        self.commit = commit

    def _append(self, stage: str, **record: object) -> None:
        with (self.directory / "records" / f"{stage}.jsonl").open("a") as file:
            # The newline comes first, so that a line that a crash cut short cannot damage the next.
            file.write("\n" + json.dumps({"commit": self.commit, **record}))

    def _read(self, stage: str) -> list[dict[str, Any]]:
        path = self.directory / "records" / f"{stage}.jsonl"
        records = []
        for line in path.read_text().splitlines() if path.exists() else ():
            try:
                records.append(json.loads(line))
            except json.JSONDecodeError:
                continue  # cut short, so the attempt is repeated
        return records

    def record(self, stage: str, job: str, attempt: Attempt) -> None:
        self._append(stage, job=job, attempt=asdict(attempt))

    def history(self, stage: str) -> defaultdict[str, list[Attempt]]:
        history = defaultdict(list)
        for record in self._read(stage):
            if fields := record.get("attempt"):
                fields["state"] = State(fields["state"])
                history[record["job"]].append(Attempt(**fields))
        return history

    def add_time(self, stage: str, seconds: float) -> None:
        self._append(stage, spent=round(seconds, 1))

    def time_spent(self, stage: str) -> float:
        """On the frozen commit, in all runs."""
        return sum(float(record.get("spent", 0)) for record in self._read(stage) if record["commit"] == self.commit)

    def proofs(self, key: str) -> Path:
        return self.directory / "proofs" / key
