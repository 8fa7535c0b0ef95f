# SPDX-License-Identifier: GPL-3.0-or-later
"""Figures beside each other, with what we want of each."""
import dataclasses
import json
import os
import sys
from dataclasses import dataclass
from pathlib import Path

from guards import Guards

# The figures of docs/performance.md that miss their target.
KNOWN_MISSES = json.loads(Path(__file__).with_name("known_misses.json").read_text(encoding="utf-8"))
NEW_MISS_STATUS, KNOWN_MISS_STATUS = 1, 4


@dataclass(frozen=True)
class Target:
    """`times`: so many times as good as the peer in the same run; `most`: whatever the peer does;
    `of_limit`: this share of the figure's limit is also enough."""

    times: float = None
    most: float = None
    of_limit: float = None

    def text(self):
        if self.times is not None:
            return f"{self.times:g}x"
        return f"<= {self.most:g}"

    def met(self, figure):
        if self.of_limit and figure.limit and figure.ours >= self.of_limit * figure.limit:
            return True
        if self.times is not None:
            return figure.ratio() >= self.times
        return figure.ours <= self.most


@dataclass(frozen=True)
class Figure:
    """`peer` is None where the peer has no such figure. `limit` is the rate of our own tool, set up by hand."""

    name: str
    ours: float
    peer: float = None
    more_is_better: bool = False
    limit: float = None

    def ratio(self):
        """How many times as good as the peer."""
        better, worse = (self.ours, self.peer) if self.more_is_better else (self.peer, self.ours)
        return better / max(worse, 1e-9)


def ticks():
    """Of all processors: those that a hypervisor has given to somebody else, and all there were."""
    with open("/proc/stat", encoding="ascii") as file:
        counts = [int(word) for word in file.readline().split()[1:9]]
    return counts[7], sum(counts)


class Report:
    """Prints each figure as it comes, and in the end the verdicts on the targets and guards."""

    def __init__(self, peer, targets=None, guards=Guards("")):
        # The short runs of the full tier only show that a benchmark works.
        self.targets = {} if os.environ.get("QD_BENCH_SHORT_RUN") else targets or {}
        self.guards = guards
        guards.check_files()
        self.figures = []
        self.began = ticks()
        print(f"{'':<44} {'ours':>10} {peer:>10} {'ratio':>9} {'target':>9}", flush=True)

    def tell(self, figure):
        self.figures.append(figure)
        target = self.targets.get(figure.name)
        said = "" if target is None else f"{target.text():>9}  {'met' if target.met(figure) else 'NOT MET'}"
        ratio = f"{figure.ratio():.2f}x" if figure.ours and figure.peer else "-"
        beside = f"{'-' if figure.peer is None else number(figure.peer):>10} {ratio:>9}"
        print(f"{figure.name:<44} {number(figure.ours):>10} {beside} {said}".rstrip(), flush=True)
        if figure.limit:
            enough = f"{target.of_limit:g}x" if target and target.of_limit else ""
            print(f"{'  beside its limit':<55} {number(figure.limit):>10} {figure.ours / figure.limit:>8.2f}x "
                  f"{enough:>9}".rstrip(), flush=True)

    def end(self, path=None):
        """With a path the figures are written there, too. Exits if a target is missed or a guard is broken."""
        judged = [figure for figure in self.figures if figure.name in self.targets]
        met = sum(self.targets[figure.name].met(figure) for figure in judged)
        stolen, passed = (now - then for now, then in zip(ticks(), self.began))
        if judged:
            print(f"{met} of {len(judged)} targets met")
        print(f"{stolen / max(passed, 1):.0%} of the processors' time went to other machines")
        if path:
            with open(path, "w", encoding="utf-8") as file:
                json.dump([dataclasses.asdict(figure) for figure in self.figures], file, indent=1)
        known = {miss["figure"]["name"] for miss in KNOWN_MISSES}
        missed = {figure.name for figure in judged if not self.targets[figure.name].met(figure)}
        for name in sorted(missed):
            print(f"{'known miss' if name in known else 'NEW MISS'}: {name}")
        broken = self.guards.judge_run(self.figures)
        if broken or missed:
            sys.exit(NEW_MISS_STATUS if broken or missed - known else KNOWN_MISS_STATUS)


def number(value):
    return f"{value:,.0f}" if value >= 100 or value == 0 else f"{value:.2f}"
