# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what runs, in which order, and what an outcome means. Pure."""
import math
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from .inputs import Scope
from .ledger import Result, Row


@dataclass(frozen=True)
class Job:
    """A suite or a build. A build is incremental, so it runs whenever a suite needs it, and has no result."""
    name: str
    command: Sequence[str]
    part: str = ""  # empty for a build
    needs: Sequence[str] = ()  # builds
    cpu_seconds: float = 0  # expected
    wall_seconds: float = 0
    labels: frozenset[str] = frozenset()
    scope: Scope = Scope.PRODUCT
    sources: frozenset[str] = frozenset()  # its scripts and its registration
    directory: str = "."
    environment: Mapping[str, str] = field(default_factory=dict)
    timeout: float = math.inf
    slots: int = 1
    serial: bool = False
    locks: Sequence[str] = ()
    failure_patterns: Sequence[str] = ()
    has_time_bounds: bool = False
    reads_proofs: bool = False  # of the other suites, so it runs after them, and again when any of them has


class Outcome(str, Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    LATE = "to run alone"  # missed a time bound that was not enforced
    INTERRUPTED = "interrupted"


def is_due(row: Row, is_current: bool) -> bool:
    """Running a flaky suite again would only hide it, so it waits for a change of its inputs."""
    return row.result in (Result.NEVER, Result.FAILED) or not is_current


def result_of(has_passed: bool, before: Row, is_current: bool) -> Result:
    if not has_passed:
        return Result.FAILED
    return Result.FLAKY if before.result == Result.FAILED and is_current else Result.PASSED


def judge(job: Job, status: int, output: str, missed_bounds: str) -> tuple[Outcome, str]:
    """The outcome of a job that ended by itself, and its reason."""
    for pattern in job.failure_patterns:
        if found := re.search(pattern, output):
            return Outcome.FAILED, found[0]
    if status != 0:
        return Outcome.FAILED, f"exit status {status}"
    return (Outcome.LATE, missed_bounds) if missed_bounds and job.has_time_bounds else (Outcome.PASSED, "")


def judge_interrupted(job: Job, output: str) -> tuple[Outcome, str]:
    """`output` is from before the interruption, which can itself make a case fail."""
    if job.part and re.search(r"(?m)(^|\.\.\. )(FAIL|ERROR)$|^FAIL! ", output):
        return Outcome.FAILED, "a case had failed before the interruption"
    return Outcome.INTERRUPTED, ""


def builds_for(suites: Iterable[Job], builds: Sequence[Job]) -> list[Job]:
    """In `builds` and in the result, each comes after its needs."""
    wanted = {name for suite in suites for name in suite.needs}
    for build in reversed(builds):
        if build.name in wanted:
            wanted.update(build.needs)
    found = [build for build in builds if build.name in wanted]
    assert len(found) == len(wanted), f"unknown or misplaced builds among {wanted}"
    return found


def buildable(suites: Iterable[Job], builds: Sequence[Job], failed: Iterable[str]) -> list[Job]:
    """The suites that need none of the failed builds, not even through another build."""
    lost = set(failed)
    for build in builds:
        if lost.intersection(build.needs):
            lost.add(build.name)
    return [suite for suite in suites if lost.isdisjoint(suite.needs)]


def in_starting_order(suites: Iterable[Job]) -> list[Job]:
    return sorted(suites, key=lambda job: (job.serial, -job.wall_seconds))


def next_to_start(ready: Sequence[Job], running: Sequence[Job], slots: int) -> Job | None:
    """A job that waits for a lock is passed over. One that waits for slots is not, or a wide job would never start."""
    held = {lock for job in running for lock in job.locks}
    job = next((job for job in ready if held.isdisjoint(job.locks)), None)
    if job is None or not running:
        return job
    together = [job, *running]
    return job if not any(each.serial for each in together) and sum(each.slots for each in together) <= slots else None


def expected_seconds(suites: Sequence[Job], builds: Sequence[Job], cpus: int, slots: int) -> float:
    """The builds, then the suites that overlap, then the serial ones. Overlap with the builds is the margin."""
    shared = [suite for suite in suites if not suite.serial]
    together = max(sum(suite.cpu_seconds for suite in shared) / cpus,
                   sum(suite.wall_seconds * suite.slots for suite in shared) / slots,
                   *(suite.wall_seconds for suite in shared), 0)
    alone = sum(max(suite.wall_seconds, suite.cpu_seconds / cpus) for suite in suites if suite.serial)
    return sum(build.cpu_seconds for build in builds_for(suites, builds)) / cpus + together + alone


def fit(stalest_first: Sequence[Job], builds: Sequence[Job], seconds: float, cpus: int, slots: int) -> list[Job]:
    """Takes each suite that can still finish in time, with its builds."""
    chosen: list[Job] = []
    for suite in stalest_first:
        if expected_seconds([*chosen, suite], builds, cpus, slots) <= seconds:
            chosen.append(suite)
    return chosen
