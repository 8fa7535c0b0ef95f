# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line: selects the suites, runs those that are due, and records their results."""
import argparse
import math
import os
import re
import secrets
import shutil
import signal
import sys
import time
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from . import plan, table
from .ledger import NONE, Result, Row
from .plan import Job, Outcome
from .runner import Attempt, Limits, Run
from .suites import Catalog, History, with_measured_times
from .workspace import SetupError, Workspace

CHECKOUT = Path("/var/cache/quarterdeck-release-check")
CPUS = int(os.environ.get("QD_JOBS") or len(os.sched_getaffinity(0)))
# Fewer than the default tier has, because a suite that misses a time bound runs again, alone.
SLOTS_PER_CPU = 3


def parse_options(parts: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="./qd release-check", allow_abbrev=False,
        description="Runs the suites of the gate that have no current result, and records them in tests/ledger.tsv.",
        epilog=f"Parts: {', '.join(parts)}. Exit status, for the selected suites: 0 all passed, 1 failed or flaky, "
               "2 cannot run, 3 incomplete.")
    add = parser.add_argument
    add("--only", type=lambda text: text.split(","), action="extend", metavar="PART,...", help="select these parts")
    add("-R", dest="pattern", default="", help="select the suites whose names match")
    add("-L", dest="labels", type=lambda text: text.split("|"), metavar="AREA|...",
        help='select these areas, or "default" for the default tier')
    add("--failed", action="store_true", help="select the suites that failed or were flaky, in any part")
    minutes = parser.add_mutually_exclusive_group().add_argument
    minutes("--stalest", type=float, metavar="MINUTES",
            help="run what has waited longest in any part, and fits into this time with its builds")
    minutes("--budget", type=float, default=math.inf, metavar="MINUTES", help="stop after this time")
    add("--commit", help="test this commit in a separate checkout, so that you can keep editing")
    add("--dir", type=Path, help=f"of that checkout, which stays on its commit (default: {CHECKOUT})")
    add("-j", dest="slots", type=int, default=SLOTS_PER_CPU * CPUS, help="default: %(default)s")
    add("--busy", action="store_true", help="leave missed time bounds to a run on an idle machine")
    add("--status", action="store_true", help="only print the table")
    options = parser.parse_args()
    options.minutes = options.budget if options.stalest is None else options.stalest
    if unknown := set(options.only or ()) - set(parts):
        parser.error(f'Unknown part "{min(unknown)}". Available: {", ".join(parts)}')
    if not (options.minutes > 0 and options.slots > 0):
        parser.error("--budget, --stalest and -j must be positive")
    try:
        re.compile(options.pattern)
    except re.error as error:
        parser.error(f"Invalid -R: {error}")
    return options


class Check:
    def __init__(self, workspace: Workspace, catalog: Catalog, limits: Limits) -> None:
        self._workspace, self._catalog, self._limits = workspace, catalog, limits
        self._history = History(workspace)
        self._rows = workspace.read_ledger()
        self._run = Run(workspace, limits, self._record)
        self._recorded: set[str] = set()
        self.suites = [self._prepared(suite) for suite in catalog.suites(workspace.tree)]

    def _prepared(self, suite: Job) -> Job:
        row = self._rows.setdefault(suite.name, Row(suite.name))
        seed = str(secrets.randbelow(10**9) + 1) if row.seed == NONE else row.seed
        return replace(with_measured_times(suite, row), environment={**suite.environment, "QD_TEST_SEED": seed})

    def entry(self, suite: Job) -> table.Entry:
        row = self._rows[suite.name]
        return table.Entry(suite, row, self._history.is_current(suite, row), self._history.commit_time(row.commit))

    def select(self, options: argparse.Namespace) -> list[Job]:
        """Without --only, a filter stays within the gate if it matches any suite there."""
        known = {label for suite in self.suites for label in suite.labels}
        if unknown := set(options.labels or ()) - known:
            raise SetupError(f'Unknown area "{min(unknown)}". Available: {", ".join(sorted(known))}')
        suites = [suite for suite in self.suites
                  if re.search(options.pattern, suite.name) and suite.part in (options.only or [suite.part])
                  and not (options.labels and suite.labels.isdisjoint(options.labels))]
        if not suites:
            raise SetupError("No suite matches the filter.")
        if options.failed:
            return [suite for suite in suites if self.entry(suite).is_broken]
        if options.only or options.stalest:
            return suites
        return [suite for suite in suites if suite.part == self._catalog.parts[0]] or suites

    def _due(self, suites: Sequence[Job]) -> list[Job]:
        """The stalest first. Among equals, a part stays together, because its suites share builds."""
        entries = [entry for entry in map(self.entry, suites) if plan.is_due(entry.row, entry.is_current)]
        entries.sort(key=lambda entry: (entry.commit_time, self._catalog.parts.index(entry.suite.part)))
        return [entry.suite for entry in entries]

    def _update_list(self) -> None:
        """Adds the new suites to the ledger. A separate checkout may be older, so it removes none."""
        names = {suite.name for suite in self.suites}
        is_own = self._workspace.tree == self._workspace.source
        self._workspace.update_ledger(
            lambda rows: [rows.get(name, Row(name)) for name in (names if is_own else names | rows.keys())])
        for proofs in (self._workspace.state / "proofs").glob("*"):
            if proofs.name not in names:
                shutil.rmtree(proofs)

    def _record(self, attempt: Attempt) -> None:
        before = self.entry(attempt.job)
        result = plan.result_of(attempt.outcome == Outcome.PASSED, before.row, before.is_current)
        seed = attempt.job.environment["QD_TEST_SEED"] if result == Result.FAILED else NONE
        row = Row(attempt.job.name, self._workspace.commit, result, attempt.cpu_seconds, attempt.wall_seconds, seed)
        self._rows[row.suite] = row
        self._recorded.add(row.suite)

        def insert(rows: dict[str, Row]) -> Iterable[Row]:
            stored = rows.get(row.suite, row)
            if stored.commit not in (NONE, row.commit) and self._workspace.is_newer(stored.commit):
                print(f"{row.suite}: the ledger keeps the newer result of {stored.commit}", flush=True)
                return rows.values()
            return (rows | {row.suite: row}).values()

        self._workspace.update_ledger(insert)

    def _run_suites(self, suites: Sequence[Job]) -> None:
        if suites:
            print(f"== {len(suites)} suite(s) to run; logs in {self._workspace.state}/logs", flush=True)
            self._run.run(suites, self._catalog.builds(self._workspace.tree))

    def _run_stalest(self, suites: Sequence[Job]) -> list[Job]:
        """Plans again while time is left, because the estimates err on the long side. Returns what it has chosen."""
        tried: list[Job] = []
        while True:
            builds = self._catalog.builds(self._workspace.tree)
            waiting = plan.buildable((suite for suite in suites if suite not in tried), builds, self._run.failed_builds)
            chosen = plan.fit(waiting, builds, self._limits.seconds_left, CPUS, self._limits.slots)
            if not chosen:
                return tried
            tried += chosen
            self._run_suites(chosen)

    def run(self, selection: list[Job], is_stalest: bool) -> int:
        """Returns the exit status."""
        self._update_list()
        due = self._due(selection)
        first = [suite for suite in due if not suite.reads_proofs]
        judged = selection
        if is_stalest:
            judged = self._run_stalest(first) or selection
        else:
            self._run_suites(first)
        if self._recorded == {suite.name for suite in first}:
            self._run_suites([suite for suite in (selection if first else due) if suite.reads_proofs])

        if left_out := [suite for suite in due if suite.name not in self._recorded]:
            print(f"\nLeft out, or not finished:\n{table.render_names(self._catalog.parts, left_out)}")
        if self._run.failed_builds:
            print(f"\nFAILED builds: {', '.join(self._run.failed_builds)}")
        return 1 if self._run.failed_builds else table.exit_status([self.entry(suite) for suite in judged])


def main(catalog: Catalog, source: Path) -> int:
    options = parse_options(catalog.parts)
    began = time.monotonic()
    limits = Limits(began + 60 * options.minutes, options.slots, options.busy)

    def interrupt(*_: object) -> None:
        limits.deadline = 0

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    try:
        with ExitStack() as owner:
            is_separate = options.commit or options.dir
            workspace = Workspace(source, (options.dir or CHECKOUT).resolve() / "tree" if is_separate else source)
            is_free = workspace.try_lock(owner)
            if not is_free and (options.commit or not options.status):
                raise SetupError(f"Another run is using {workspace.tree}. Wait for it, or use another --dir.")
            workspace.select_commit(options.commit)
            if not options.status:
                workspace.require_clean()
            print(f"Release check of {workspace.commit} in {workspace.tree}", flush=True)
            if is_free:
                catalog.configure(workspace.tree)

            check = Check(workspace, catalog, limits)
            selection = check.select(options)
            if options.status:
                status = table.exit_status([check.entry(suite) for suite in selection])
            else:
                status = check.run(selection, bool(options.stalest))
                print(f"\nThis run took {(time.monotonic() - began) / 60:.1f} minutes.")
            print(table.render(catalog.parts, [check.entry(suite) for suite in check.suites]))
    except (SetupError, OSError) as error:
        print(f"qd: release-check: {error}", file=sys.stderr)
        return 2
    return status
