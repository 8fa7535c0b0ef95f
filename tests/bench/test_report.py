# SPDX-License-Identifier: GPL-3.0-or-later
"""A benchmark's exit status on invented figures, and the list of known misses against its sources."""
import contextlib
import io
import os
import re
import runpy
import sys
from pathlib import Path
from unittest import mock

from qdtest import SOURCE, Case, main
from report import KNOWN_MISSES, Figure, Report, Target

KNOWN = "release file, MiB"
SCRIPTS = {"store": "store/targets.py", "units": "units/bench.py", "cluster": "cluster/bench.py",
           "disk": "cluster/disk.py", "scale": "scale/bench.py", "containers": "containers/bench.py",
           "pods": "pods/bench.py", "image": "image/bench.py", "applications": "applications/bench.py"}


def status_of(*figures: Figure) -> int:
    with contextlib.redirect_stdout(io.StringIO()):
        report = Report("peer", {KNOWN: Target(most=120), "rate": Target(times=2)})
        for figure in figures:
            report.tell(figure)
        try:
            report.end()
        except SystemExit as end:
            return end.code
    return 0


def targets_of(benchmark: str) -> dict[str, Target]:
    script = Path(SOURCE, "tests/bench", SCRIPTS[benchmark])
    with mock.patch.object(sys, "path", [str(script.parent), *sys.path]):
        return runpy.run_path(str(script))["TARGETS"]


class Verdict(Case):
    def test_a_miss_fails_the_run(self) -> None:
        fast, slow = Figure("rate", 20, 10, True), Figure("rate", 19, 10, True)
        self.assertEqual(status_of(fast, Figure(KNOWN, 120), Figure("no target", 1)), 0)
        self.assertEqual(status_of(fast, Figure(KNOWN, 121)), 4)
        self.assertEqual(status_of(slow, Figure(KNOWN, 121)), 1)
        with mock.patch.dict(os.environ, QD_BENCH_SHORT_RUN="1"):
            self.assertEqual(status_of(slow), 0)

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


if __name__ == "__main__":
    main()
