# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line, and the loop over the stages."""
import argparse
import os
import re
import signal
import sys
import time
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from run_tests import JOBS_PER_CPU

from . import plan, table
from .jobs import Stage, Tree
from .runner import Limits, StageRun
from .workspace import SetupError, Workspace, output_of


def parse_options(names: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./qd release-check", allow_abbrev=False,
        description="Builds and tests one frozen commit, and resumes with what is missing or failed.",
        epilog=f"Stages: {', '.join(names)}. Exit status: 0 all stages passed, 1 failed or flaky, 2 cannot run, "
               "3 incomplete, 4 only known misses.")
    cpus = int(os.environ.get("QD_JOBS") or len(os.sched_getaffinity(0)))
    parser.add_argument("--budget", type=float, default=float("inf"), metavar="MINUTES", help="stop after this time")
    parser.add_argument("--commit", help="freeze this commit (default: the one of the last run, or else HEAD)")
    parser.add_argument("--dir", type=Path, default="/var/cache/quarterdeck-release-check", help="default: %(default)s")
    parser.add_argument("--only", type=lambda text: text.split(","), action="extend", metavar="STAGE,...",
                        help="run these stages and those that they need")
    parser.add_argument("-R", dest="pattern", default="", help="run only the tests whose names match")
    parser.add_argument("-j", dest="slots", type=int, default=int(JOBS_PER_CPU * cpus), help="default: %(default)s")
    parser.add_argument("--busy", action="store_true", help="leave missed time bounds to a run on an idle machine")
    parser.add_argument("--status", action="store_true", help="only print the table")
    options = parser.parse_args()
    if unknown := set(options.only or ()) - set(names):
        parser.error(f'Unknown stage "{min(unknown)}". Available: {", ".join(names)}')
    if not (options.budget > 0 and options.slots > 0):
        parser.error("--budget and -j must be positive")
    try:
        re.compile(options.pattern)
    except re.error as error:
        parser.error(f"Invalid -R: {error}")
    return options


def with_needs(stages: Sequence[Stage], names: Sequence[str]) -> list[Stage]:
    """Each stage comes after its needs."""
    wanted = set(names)
    for stage in reversed(stages):
        if stage.name in wanted:
            wanted.update(stage.needs)
    return [stage for stage in stages if stage.name in wanted]


class Check:
    def __init__(self, workspace: Workspace, stages: Sequence[Stage]) -> None:
        self._workspace, self._tree = workspace, Tree(workspace)
        self._stages = {stage.name: stage for stage in stages}
        self._jobs: dict[str, list[plan.Job]] = {}

    def row(self, stage: Stage) -> table.Row:
        seconds = self._workspace.time_spent(stage.name)
        if unmet := [name for name in stage.needs if not self._is_met(name)]:
            return table.Row(stage.name, {}, seconds, unmet)
        if stage.name not in self._jobs:
            self._jobs[stage.name] = stage.jobs(self._tree)
        history = self._workspace.history(stage.name)
        results = {}
        for job in self._jobs[stage.name]:
            result = plan.verdict(job, history[job.name])
            is_deleted = result.state == plan.State.PASSED and not (self._tree.root / job.output).exists()
            results[job.name] = plan.verdict(job, []) if is_deleted else result
        return table.Row(stage.name, results, seconds)

    def _is_met(self, name: str) -> bool:
        results = self.row(self._stages[name]).results.values()
        return bool(results) and all(result.state in plan.COMPLETE for result in results)

    def _missing(self, stage: Stage, pattern: str) -> list[plan.Job]:
        names = {name for name, result in self.row(stage).results.items() if result.state not in plan.COMPLETE}
        return [job for job in self._jobs.get(stage.name, ())
                if job.name in names and (job.output or re.search(pattern, job.name))]

    def run(self, stage: Stage, pattern: str, limits: Limits) -> None:
        if limits.seconds_left <= 0 or not self._missing(stage, pattern):
            return
        with ExitStack() as owner:
            lock = self._workspace.lock(owner, f"stage-{stage.name}")
            if lock is None:
                print(f"== {stage.name}: left to another run, which is working on it", flush=True)
                return
            began = time.monotonic()
            jobs = self._missing(stage, pattern)  # another run may have finished some before the lock was taken
            print(f"== {stage.name}: {len(jobs)} to run; logs in {self._workspace.directory}/logs/{stage.name}",
                  flush=True)
            StageRun(self._workspace, stage.name, lock, limits).run(jobs)
            self._workspace.add_time(stage.name, time.monotonic() - began)


def main(stages: Sequence[Stage], source: Path) -> int:
    options = parse_options([stage.name for stage in stages])
    limits = Limits(time.monotonic() + 60 * options.budget, options.slots, options.busy)

    def interrupt(*_: object) -> None:
        limits.deadline = 0

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, interrupt)
    try:
        with ExitStack() as owner:
            workspace = Workspace(options.dir.resolve())
            workspace.freeze(owner, source, options.commit)
            title = f"Release check of {workspace.commit[:8]}"
            if workspace.commit != output_of(source, "git", "rev-parse", "HEAD"):
                title += ", which is not HEAD (--commit HEAD moves it)"
            check = Check(workspace, stages)
            if not options.status:
                print(title, flush=True)
                for stage in with_needs(stages, options.only) if options.only else stages:
                    check.run(stage, options.pattern, limits)
            rows = [check.row(stage) for stage in stages]
    except (SetupError, OSError) as error:
        print(f"qd: release-check: {error}", file=sys.stderr)
        return 2
    print(f"\n{title}\n{table.render(rows)}")
    return table.exit_status(rows)
