# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides from the records of a soak run whether every activity worked and every figure levelled off. Pure.

The first half of a run fills the histories. A figure grows if its lower and its upper quartile both rise by more than
the tolerance from the third quarter to the fourth: a leak raises both, but a snapshot or a burst of pods does not.
"""
import fnmatch
import re
import statistics
from typing import Any

Record = dict[str, Any]
# Events and usage histories are kept for an hour.
MIN_SECONDS = 7200
MIN_SAMPLES_PER_QUARTER = 20
RELATIVE_TOLERANCE = 0.03
# By the last word of a figure's name. All other figures are counts.
TOLERANCES = {"MiB": 1, "KiB": 64}
COUNT_TOLERANCE = 3
# No setting makes these fill within an hour, so they are compared with their size limits.
LIMITS = {"store /_qd/_log KiB": 6 << 10, "store /_qd/_log keys": 12 << 10, "* state/usage* KiB": 16 << 10,
          "* engine state KiB": 1100,
          "* journal KiB": 13 << 10,  # it does fill, but then varies by whole files
          # restic's caches of two repositories have up to 1,536 directories, which stay when they are empty.
          "* state/backup files": 1700, "* state/backup KiB": 8 << 10}
# The quieter logs are still filling. A voter has them once in memory, and in up to three snapshot files.
LOG_COPIES = {"node-[123] agent anonymous MiB": 1 / 1024, "* state/wal KiB": 3}


def rise(before: list[float], after: list[float]) -> float:
    old, new = (statistics.quantiles(values, method="inclusive") for values in (before, after))
    return min(new[0] - old[0], new[2] - old[2])


def judge_figure(name: str, quarters: list[list[Record]]) -> tuple[bool, str]:
    def sums(names: set[str]) -> list[list[float]]:
        return [[sum(sample.get(each, 0) for each in names) for sample in quarter] for quarter in quarters]
    before, after = sums({name})
    text = f"{name:<60} {statistics.median(before):>9.1f} {statistics.median(after):>9.1f}"
    if name.endswith("resident MiB"):  # the anonymous memory, and mapped files that come and go
        return True, f"{text}  not judged"
    for pattern, limit in LIMITS.items():
        if fnmatch.fnmatch(name, pattern):
            return max(after) <= limit, f"{text}  limit {limit}"
    tolerance = max(TOLERANCES.get(name.split()[-1], COUNT_TOLERANCE), RELATIVE_TOLERANCE * statistics.median(before))
    copies = sum(count for pattern, count in LOG_COPIES.items() if fnmatch.fnmatch(name, pattern))
    tolerance += copies * max(0, rise(*sums({"store /_qd/_log KiB"})))
    if name.endswith("state files"):
        tolerance += max(0, rise(*sums({name.replace("state", "state/backup")})))
    if rise(before, after) <= tolerance:
        return True, f"{text}  level"
    on_all_nodes = {re.sub(r"^node-\d", f"node-{number}", name) for number in range(10)}
    if not name.endswith("MiB") and rise(*sums(on_all_nodes)) <= tolerance:  # pods have moved
        return True, f"{text}  level in the sum of the nodes"
    return False, f"{text}  grows"


def judge(records: list[Record]) -> tuple[list[str], list[str]]:
    """The lines of the report, and the problems. A run that was planned too short is not failed for growth."""
    plan, end = records[0], records[-1]["time"]
    lines, problems = [], [f"{each['activity']} at {each['time']} s: {each['error']}" for each in records
                           if "error" in each]
    if end < plan["seconds"]:
        problems.append(f"The records end after {end} of {plan['seconds']} s")
    for name in plan["activities"]:
        passed = ["error" not in each for each in records if each.get("activity") == name]
        lines.append(f"{name:<20} {sum(passed):>5} of {len(passed)} rounds passed")
        if not passed:
            problems.append(f"{name} never finished")

    end = min(end, plan["seconds"])
    samples = [each for each in records if "figures" in each]
    quarters = [[each["figures"] for each in samples if part * end < 4 * each["time"] <= (part + 1) * end]
                for part in (2, 3)]
    count, is_long = min(map(len, quarters)), plan["seconds"] >= MIN_SECONDS
    if count >= 2:
        lines.append(f"{'Median of the quarter':<60} {'third':>9} {'fourth':>9}")
        for name in sorted(set().union(*quarters[1])):
            is_good, text = judge_figure(name, quarters)
            lines.append(text)
            if is_long and not is_good:
                problems.append(text)
        cores = (samples[-1]["cpu"] - samples[0]["cpu"]) / (samples[-1]["time"] - samples[0]["time"])
        lines.append(f"The cluster and its clients used {cores:.0%} of one core")
    if not is_long:
        lines.append("The run is too short to show that anything levels off")
    elif count < MIN_SAMPLES_PER_QUARTER:
        problems.append(f"A quarter of the run has only {count} samples")
    return lines, problems
