# SPDX-License-Identifier: GPL-3.0-or-later
"""The final table and the exit status. Pure."""
import textwrap
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from .ledger import Result, Row
from .plan import Job

OUTDATED = "outdated"  # passed, but its inputs have changed since
STATES = (Result.PASSED.value, OUTDATED, Result.NEVER.value, Result.FLAKY.value, Result.FAILED.value)
MAX_NAMES_PER_PART = 25


@dataclass(frozen=True)
class Entry:
    suite: Job
    row: Row
    is_current: bool
    commit_time: int  # 0 if unknown

    @property
    def state(self) -> str:
        return OUTDATED if self.row.result == Result.PASSED and not self.is_current else self.row.result.value

    @property
    def is_broken(self) -> bool:
        return self.row.result in (Result.FAILED, Result.FLAKY)


def exit_status(entries: Sequence[Entry]) -> int:
    if any(entry.is_broken for entry in entries):
        return 1
    return 0 if all(entry.state == Result.PASSED for entry in entries) else 3


def render(parts: Sequence[str], entries: Sequence[Entry]) -> str:
    def line(part: str, *cells: object) -> str:
        return f"{part:<12}" + "".join(f"{cell:>10}" for cell in cells[:-1]) + f"  {cells[-1]}"

    lines = [line("Part", *STATES, "CPU min", "Oldest result")]
    for part in parts:
        own = [entry for entry in entries if entry.suite.part == part]
        counts = Counter(entry.state for entry in own)
        oldest = min(((entry.commit_time, entry.row.commit) for entry in own if entry.commit_time), default=None)
        since = time.strftime(f"{oldest[1]} of %Y-%m-%d", time.gmtime(oldest[0])) if oldest else "-"
        lines.append(line(part, *(counts[state] for state in STATES),
                          round(sum(entry.row.cpu_seconds for entry in own) / 60), since))
        lines += [f"    {entry.state}: {entry.suite.name} at {entry.row.commit}" for entry in own if entry.is_broken]
    return "\n".join(lines)


def render_names(parts: Sequence[str], suites: Sequence[Job]) -> str:
    lines = []
    for part in parts:
        if names := [suite.name for suite in suites if suite.part == part]:
            more = f" and {len(names) - MAX_NAMES_PER_PART} more" if len(names) > MAX_NAMES_PER_PART else ""
            lines.append(textwrap.fill(f"{part}: {', '.join(names[:MAX_NAMES_PER_PART])}{more}", 120,
                                       initial_indent="  ", subsequent_indent="    ", break_on_hyphens=False))
    return "\n".join(lines)
