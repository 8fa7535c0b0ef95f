# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the suites of a tree, and tells whether their results still hold."""
import functools
import json
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from . import inputs
from .inputs import Scope
from .ledger import NONE, Result, Row
from .plan import Job
from .workspace import SetupError, Workspace, git, output_of

CTEST_PROPERTIES = {"COST", "ENVIRONMENT", "FAIL_REGULAR_EXPRESSION", "LABELS", "PROCESSORS", "RESOURCE_LOCK",
                    "RUN_SERIAL", "TIMEOUT", "WORKING_DIRECTORY"}
# For a suite without a measured time. CTest's timeout is four times the declared one, which is itself generous.
WALL_SHARE_OF_TIMEOUT = 1 / 16
CPU_SHARE_PER_SLOT = 0.4


@dataclass(frozen=True)
class Catalog:
    parts: Sequence[str]  # the gate comes first
    configure: Callable[[Path], None]  # prepares the tree at this path for the other two
    suites: Callable[[Path], list[Job]]
    builds: Callable[[Path], list[Job]]


def registration(graph: Mapping[str, Any], node: int | None) -> Iterator[str]:
    """The CMake files through which a test was registered."""
    while node is not None:
        yield graph["files"][graph["nodes"][node]["file"]]
        node = graph["nodes"][node].get("parent")


def ctest_suites(root: Path, build: str) -> Iterator[Job]:
    """The tests of a configured build. Their programs need not exist yet."""
    listing = json.loads(output_of(root / build, "ctest", "--show-only=json-v1"))
    for entry in listing["tests"]:
        values = {item["name"]: item["value"] for item in entry["properties"]}
        if unknown := values.keys() - CTEST_PROPERTIES:
            raise SetupError(f"{entry['name']} has a CTest property that the release check does not support: {unknown}")
        labels, slots = frozenset(values.get("LABELS", ())), values.get("PROCESSORS", 1)
        seconds = max(values.get("COST", 0), values["TIMEOUT"] * WALL_SHARE_OF_TIMEOUT)

        files = [*entry["command"], *registration(listing["backtraceGraph"], entry.get("backtrace"))]
        sources = {os.path.relpath(file, root) for file in files if os.path.isabs(file)}
        directory = os.path.relpath(values["WORKING_DIRECTORY"], root / build)
        scope = Scope.ALL if "tidy" in labels else Scope.PRODUCT
        if inputs.COMPILED_TREES.fullmatch(directory):  # its program's sources may name pages
            scope = Scope.COMPILED_TESTS
            sources.update(str(path.relative_to(root)) for path in (root / directory).rglob("*.cpp"))

        yield Job(entry["name"], entry["command"], labels=labels, scope=scope, sources=frozenset(sources),
                  cpu_seconds=seconds * slots * CPU_SHARE_PER_SLOT, wall_seconds=seconds,
                  directory=values["WORKING_DIRECTORY"], timeout=values["TIMEOUT"], slots=slots,
                  environment=dict(item.split("=", 1) for item in values.get("ENVIRONMENT", ())),
                  serial=values.get("RUN_SERIAL", False), locks=values.get("RESOURCE_LOCK", ()),
                  failure_patterns=values.get("FAIL_REGULAR_EXPRESSION", ()), has_time_bounds=True)


def with_measured_times(suite: Job, row: Row) -> Job:
    """A failure may have ended early."""
    if row.result in (Result.PASSED, Result.FLAKY):
        return replace(suite, cpu_seconds=row.cpu_seconds, wall_seconds=row.wall_seconds)
    return suite


class History:
    """Compares the commit of a result with the tree under test."""

    def __init__(self, workspace: Workspace) -> None:
        self._workspace = workspace
        self._files = git(workspace.tree, "ls-files")
        self._edits = workspace.edits()  # only --status accepts any
        self.commit_time = functools.cache(lambda commit: 0 if commit == NONE else workspace.commit_time(commit))
        self._changes = functools.cache(lambda commit: workspace.changes_since(commit) | self._edits)
        # A deleted page affects the suites that still name it.
        self._references = functools.cache(
            lambda commit: inputs.References({*self._files, *self._changes(commit)}, self._read))

    def _read(self, path: str) -> str:
        file = self._workspace.tree / path
        return file.read_text(errors="replace") if file.exists() else ""

    def is_current(self, suite: Job, row: Row) -> bool:
        if not self.commit_time(row.commit):
            return False
        changes = self._changes(row.commit)
        if not changes:
            return True
        if any(inputs.affects(suite.scope, path) for path in changes):
            return False
        return changes.isdisjoint(self._references(row.commit).reachable(suite.sources))
