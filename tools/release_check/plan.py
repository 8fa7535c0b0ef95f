# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides what a job's attempts mean and which job starts next. Pure."""
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum


class State(str, Enum):
    """From worst to best."""
    FAILED = "FAILED"
    FLAKY = "FLAKY"
    NOT_RUN = "not run"
    LATE = "to run alone"  # missed a time bound that was not enforced
    KNOWN_MISS = "known miss"
    PASSED = "passed"


COMPLETE = (State.PASSED, State.KNOWN_MISS, State.FLAKY)


@dataclass(frozen=True)
class Job:
    name: str
    command: Sequence[str]
    key: str = ""  # the hash of what the result depends on
    directory: str = "."
    environment: Mapping[str, str] = field(default_factory=dict)
    output: str = ""  # what a build creates; empty for a test
    timeout: float = float("inf")
    cost: float = 0
    slots: int = 1
    serial: bool = False
    locks: Sequence[str] = ()
    failure_patterns: Sequence[str] = ()
    has_time_bounds: bool = False
    known_misses: str = ""  # a pattern for the Qt test cases that are known to miss their time bound
    recorded_miss: str = ""  # a benchmark's figure and the target that it misses; such a job does not run


@dataclass(frozen=True)
class Attempt:
    """NOT_RUN marks a start or an interruption."""
    key: str
    state: State
    seconds: float = 0
    log: str = ""
    detail: str = ""


def verdict(job: Job, history: Sequence[Attempt]) -> Attempt:
    """The result of a job, given its attempts under all keys, oldest first."""
    assert job.key
    if job.recorded_miss:
        return Attempt(job.key, State.KNOWN_MISS, log="docs/performance.md", detail=job.recorded_miss)
    # Each attempt of a build overwrites the files of the one before.
    attempts = [attempt for attempt in (history[-1:] if job.output else history)
                if attempt.key == job.key and attempt.state != State.NOT_RUN]
    if not attempts:
        return Attempt(job.key, State.NOT_RUN)
    last = attempts[-1]
    failures = [attempt for attempt in attempts if attempt.state == State.FAILED]
    if failures and last.state in COMPLETE:
        return Attempt(job.key, State.FLAKY, last.seconds, failures[-1].log, failures[-1].detail)
    return failures[-1] if failures else last


def seed(job: Job, history: Sequence[Attempt]) -> str:
    """A seed that has failed is repeated until it passes, whatever else changes."""
    failed = ""
    for attempt in history:
        if attempt.state in COMPLETE:
            failed = ""
        elif attempt.state == State.FAILED:
            failed = failed or attempt.key
    return str(int(failed or job.key, 16) % 10**9 + 1)


def runs_alone(job: Job, history: Sequence[Attempt]) -> bool:
    return job.serial or any(attempt.key == job.key and attempt.state == State.LATE for attempt in history)


def expected_seconds(job: Job, history: Sequence[Attempt]) -> float:
    """The budget that a job needs to be worth starting. An interrupted build loses no work."""
    finished = [attempt.seconds for attempt in history if attempt.state in (*COMPLETE, State.LATE)]
    return 0.0 if job.output else min(finished[-3:], default=0.0)


def judge(job: Job, status: int, output: str, missed_bounds: str) -> tuple[State, str]:
    """The state and detail of an attempt that ended by itself."""
    for pattern in job.failure_patterns:
        if found := re.search(pattern, output):
            return State.FAILED, found[0]
    if status == 0:
        return (State.LATE, missed_bounds) if missed_bounds and job.has_time_bounds else (State.PASSED, "")
    if job.known_misses:
        misses = list(re.finditer(rf"(?m)^QINFO +: \S+::(?P<case>{job.known_misses}) (?P<figure>.*)\n"
                                  r"FAIL! +: \S+::(?P=case) .*time bound missed", output))
        if len(misses) == status and f" passed, {status} failed" in output:
            return State.KNOWN_MISS, "; ".join(f"{miss['case']}: {miss['figure']}" for miss in misses)
    return State.FAILED, f"exit status {status}"


def judge_interrupted(job: Job, output: str) -> tuple[State, str]:
    """`output` is from before the interruption, which can itself make a case fail."""
    if not job.output and not job.known_misses and re.search(r"(?m)(^|\.\.\. )(FAIL|ERROR)$|^FAIL! ", output):
        return State.FAILED, "a case had failed before the interruption"
    return State.NOT_RUN, "interrupted"


def can_start(job: Job, running: Sequence[Job], slots: int) -> bool:
    together = [job, *running]
    return not running or not any(each.serial for each in together) and sum(each.slots for each in together) <= slots
