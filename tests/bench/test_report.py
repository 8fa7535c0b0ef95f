# SPDX-License-Identifier: GPL-3.0-or-later
"""A benchmark's exit status and guards on invented figures, and the list of known misses against its sources."""
import contextlib
import io
import json
import os
import re
import runpy
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import guards
from guards import Baseline, Guards, Verdict, judge
from qdtest import SOURCE, Case, main
from report import KNOWN_MISSES, Figure, Report, Target

KNOWN = "5000 with units: largest voter, MB"
SCRIPTS = {"store": "store/targets.py", "scale": "scale/bench.py", "containers": "containers/bench.py",
           "pods": "pods/bench.py", "applications": "applications/bench.py"}
GUARDS = Guards("test", ratios=["time"], values=["size"], neutral_options=["--parts"])


def run(*figures: Figure, options: str = "") -> tuple[int | str, str]:
    """The exit status or error message of a benchmark that measures these figures, and its output."""
    with contextlib.redirect_stdout(io.StringIO()) as output, mock.patch.object(sys, "argv", ["", *options.split()]):
        try:
            report = Report("peer", {KNOWN: Target(most=120), "rate": Target(times=2, of_limit=0.9)}, GUARDS)
            for figure in figures:
                report.tell(figure)
            report.end()
        except SystemExit as end:
            return end.code, output.getvalue()
    return 0, output.getvalue()


def status_of(*figures: Figure) -> int | str:
    return run(*figures)[0]


def targets_of(benchmark: str) -> dict[str, Target]:
    script = Path(SOURCE, "tests/bench", SCRIPTS[benchmark])
    with mock.patch.object(sys, "path", [str(script.parent), *sys.path]):
        return runpy.run_path(str(script))["TARGETS"]


class BenchmarkCase(Case):
    def setUp(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.build, self.baselines = root / "release", root / "guards.json"
        (self.build / "bin").mkdir(parents=True)
        self.baselines.write_text("{}")
        self.enterContext(mock.patch.object(guards, "BASELINES", self.baselines))
        self.enterContext(mock.patch.dict(os.environ, QD_BUILD_DIR=str(self.build), QD_BENCH_SHORT_RUN=""))


class GuardRules(BenchmarkCase):
    def verdicts(self, *sizes: float) -> list[str]:
        return [re.search(r"guard (.*): size", run(Figure("size", size))[1])[1] for size in sizes]

    def test_the_margin_is_a_fifth_or_the_recorded_spread(self) -> None:
        for baseline, more_is_better, holds, breaks in (
                (Baseline(100, 5), False, 120, 121), (Baseline(100, 5), True, 80, 79),
                (Baseline(100, 30), False, 130, 131), (Baseline(100, 30), True, 70, 69), (Baseline(0, 0), False, 0, 1)):
            self.assertIs(judge([0, holds, 999], baseline, more_is_better), Verdict.HELD)
            self.assertIs(judge([0, breaks, 999], baseline, more_is_better), Verdict.BROKEN)

    def test_three_runs_record_a_baseline_that_only_deletion_changes(self) -> None:
        self.assertEqual(self.verdicts(104, 99, 100), ["not yet recorded", "not yet recorded", "recorded"])
        self.assertEqual(self.verdicts(500, 50, 115, 115, 130, 130), ["held"] * 5 + ["BROKEN"])
        self.assertEqual(status_of(Figure("size", 130), Figure(KNOWN, 121)), 1)
        self.assertEqual(json.loads(self.baselines.read_text()), {"test: size": {"median": 100, "spread": 5}})
        self.baselines.write_text("{}")
        self.assertEqual(self.verdicts(130, 150), ["recorded", "held"])

    def test_a_new_build_needs_three_new_runs(self) -> None:
        self.verdicts(100, 100, 100)
        (self.build / "bin/quarterdeckd").touch()
        self.assertEqual(self.verdicts(200, 200, 200), ["not yet judged", "not yet judged", "BROKEN"])

    def test_a_ratio_guard_ignores_the_speed_of_the_machine(self) -> None:
        times = [(10, 20)] * 3 + [(100, 200)] * 3 + [(5, 5)] * 2
        self.assertEqual([status_of(Figure("time", *pair)) for pair in times], [0] * 7 + [1])
        self.assertIn("guard not judged: time", run(Figure("time", 10))[1])

    def test_incomparable_runs_are_neither_recorded_nor_judged(self) -> None:
        for environment, options in (({"QD_BENCH_SHORT_RUN": "1"}, ""), ({}, "--parts a --keys=5"),
                                     ({"QD_BUILD_DIR": str(self.build.with_name("dev"))}, "")):
            with mock.patch.dict(os.environ, environment):
                self.assertIn("neither recorded nor judged", run(Figure("size", 1), options=options)[1])
        self.assertIn("1 of 3 runs", run(Figure("size", 1), options="--parts=a --json out")[1])

    def test_a_damaged_file_is_reported_before_measuring(self) -> None:
        for path in (guards.samples_file(), self.baselines):
            for text in ("<<<<<<<", "[]", '{"a": {"median": 1}}', '{"a": {"median": NaN, "spread": "1"}}'):
                path.write_text(text)
                self.assertIn(f"{path} is missing or damaged", status_of())

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_leaves_the_files_to_their_owner(self) -> None:
        for path in (self.baselines, self.build):
            os.chown(path, 1234, 1234)
        self.verdicts(1, 1, 1)
        self.assertEqual([path.stat().st_uid for path in (self.baselines, guards.samples_file())], [1234, 1234])


class Targets(BenchmarkCase):
    def test_a_miss_fails_the_run(self) -> None:
        fast, slow = Figure("rate", 20, 10, True), Figure("rate", 19, 10, True)
        self.assertEqual(status_of(fast, Figure(KNOWN, 120), Figure("no target", 1)), 0)
        self.assertEqual(status_of(fast, Figure(KNOWN, 121)), 4)
        self.assertEqual(status_of(slow, Figure(KNOWN, 121)), 1)
        with mock.patch.dict(os.environ, QD_BENCH_SHORT_RUN="1"):
            self.assertEqual(status_of(slow), 0)

    def test_a_rate_near_its_limit_is_enough(self) -> None:
        self.assertEqual(status_of(Figure("rate", 19, 10, True, limit=21)), 0)
        self.assertEqual(status_of(Figure("rate", 19, 10, True, limit=22)), 1)

    def test_each_known_miss_is_documented_and_misses_its_benchmarks_target(self) -> None:
        page = Path(SOURCE, "docs/performance.md").read_text(encoding="utf-8")
        numbers = {float(each.replace(",", "")) for each in re.findall(r"\d[\d,]*(?:\.\d+)?", page)}
        targets = {benchmark: targets_of(benchmark) for benchmark in SCRIPTS}
        for miss in KNOWN_MISSES:
            figure = Figure(**miss["figure"])
            target = targets[miss["benchmark"]][figure.name]
            self.assertEqual((target.text(), target.met(figure)), (miss["target"], False), figure)
            self.assertLessEqual({figure.ours, figure.peer} - {None}, numbers, figure)

    def test_each_benchmark_with_a_documented_miss_has_a_known_one(self) -> None:
        page = Path(SOURCE, "docs/performance.md").read_text(encoding="utf-8")
        parts = re.split(r"(?m)^    \./qd bench (\w+).*", page)[1:]
        admitted = {benchmark for benchmark, text in zip(parts[::2], parts[1::2])
                    if re.search(r"\*\*(miss|not met|CPU does not)|, missed", text)}
        self.assertTrue(admitted)
        self.assertLessEqual(admitted, {miss["benchmark"] for miss in KNOWN_MISSES})


class CommittedFiles(Case):
    def test_there_are_at_most_12_known_misses(self) -> None:
        self.assertLessEqual(len(KNOWN_MISSES), 12)

    def test_the_baselines_are_readable(self) -> None:
        guards.read_baselines()


if __name__ == "__main__":
    main()
