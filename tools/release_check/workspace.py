# SPDX-License-Identifier: GPL-3.0-or-later
"""The tree under test, its history, and the ledger's file."""
import fcntl
import os
import subprocess
from collections.abc import Callable, Iterable
from contextlib import ExitStack
from pathlib import Path

from . import ledger
from .ledger import Row

NEW_LEDGER = f"{ledger.PATH}.new"


class SetupError(Exception):
    """The check cannot run. Exit status 2."""


def output_of(directory: Path, *command: str) -> str:
    # In its own process group, Ctrl+C does not make it fail.
    result = subprocess.run(command, cwd=directory, capture_output=True, text=True, process_group=0)
    if result.returncode != 0:
        raise SetupError(f"`{' '.join(command)}` failed in {directory}: {result.stderr.strip()[-2000:]}")
    return result.stdout.rstrip("\n")


def git(directory: Path, *arguments: str) -> list[str]:
    """The lines of its output. It leaves the index alone, so it never blocks a commit."""
    return output_of(directory, "git", "--no-optional-locks", "-c", "core.quotePath=off", *arguments).splitlines()


class Workspace:
    """`source` has the ledger. `tree` is tested: the source itself, or a checkout of one of its commits."""

    def __init__(self, source: Path, tree: Path) -> None:
        self.source, self.tree = source, tree
        self.state = tree / "build/release-check"
        self.commit = ""
        self.lock = -1
        (self.state / "logs").mkdir(parents=True, exist_ok=True)

    def try_lock(self, owner: ExitStack) -> bool:
        self.lock = owner.enter_context((self.state / "lock").open("w")).fileno()
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    def select_commit(self, revision: str | None) -> None:
        """A separate checkout keeps its commit unless a revision is given."""
        if self.tree != self.source:
            git(self.tree, "init", "--quiet")
            if revision or not git(self.tree, "rev-list", "--ignore-missing", "--max-count=1", "HEAD"):
                [commit] = git(self.source, "rev-parse", "--verify", f"{revision or 'HEAD'}^{{commit}}")
                git(self.tree, "fetch", "--quiet", str(self.source), commit)
                git(self.tree, "checkout", "--quiet", "--detach", commit)
        [self.commit] = git(self.tree, "rev-parse", "--short=12", "HEAD")

    def edits(self) -> set[str]:
        """The files that differ from the commit under test. The ledger is not one of them, even when committed."""
        uncommitted = git(self.tree, "status", "--porcelain", "--no-renames", "--untracked-files=all")
        committed = git(self.tree, "diff-tree", "-r", "--name-only", self.commit, "HEAD")
        return {*(line[3:] for line in uncommitted), *committed} - {ledger.PATH, NEW_LEDGER}

    def require_clean(self) -> None:
        if edits := sorted(self.edits()):
            raise SetupError(f"{self.tree} differs from commit {self.commit} in {', '.join(edits[:5])}. A result needs "
                             "a clean tree. Commit or undo the changes, or pass --commit HEAD to keep editing.")

    def commit_time(self, commit: str) -> int:
        """0 if the repository lacks the commit, for example after a rebase."""
        return int("".join(git(self.source, "log", "--ignore-missing", "--no-walk", "--format=%ct", commit, "--")) or 0)

    def is_newer(self, commit: str) -> bool:
        """Whether it descends from the commit under test."""
        between = (commit, f"^{self.commit}")
        return bool(git(self.source, "rev-list", "--ignore-missing", "--ancestry-path", "--max-count=1", *between))

    def changes_since(self, commit: str) -> set[str]:
        return set(git(self.source, "diff-tree", "-r", "--name-only", commit, self.commit)) - {ledger.PATH}

    def read_ledger(self) -> dict[str, Row]:
        path = self.source / ledger.PATH
        try:
            return ledger.parse(path.read_text(encoding="utf-8-sig") if path.exists() else "")
        except ValueError as error:
            raise SetupError(f"Cannot read {path}: {error}. Restore it from Git.") from error

    def update_ledger(self, change: Callable[[dict[str, Row]], Iterable[Row]]) -> None:
        """Runs in other checkouts may update it at the same time."""
        with ExitStack() as owner:
            directory = os.open((self.source / ledger.PATH).parent, os.O_RDONLY)
            owner.callback(os.close, directory)
            fcntl.flock(directory, fcntl.LOCK_EX)
            with (self.source / NEW_LEDGER).open("w") as file:
                file.write(ledger.render(change(self.read_ledger())))
                file.flush()
                os.fsync(file)
            (self.source / NEW_LEDGER).rename(self.source / ledger.PATH)
