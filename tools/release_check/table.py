# SPDX-License-Identifier: GPL-3.0-or-later
"""The final table and the exit status. Pure."""
from collections.abc import Sequence
from dataclasses import dataclass

from .plan import Attempt, State

EXIT_STATUSES = {State.PASSED: 0, State.FAILED: 1, State.FLAKY: 1, State.NOT_RUN: 3, State.LATE: 3, State.KNOWN_MISS: 4}


@dataclass(frozen=True)
class Row:
    stage: str
    results: dict[str, Attempt]
    seconds: float = 0
    unmet_needs: Sequence[str] = ()

    @property
    def state(self) -> State:
        return worst([result.state for result in self.results.values()])


def worst(states: Sequence[State]) -> State:
    return min(states, key=list(State).index, default=State.NOT_RUN)


def exit_status(rows: Sequence[Row]) -> int:
    return EXIT_STATUSES[worst([row.state for row in rows])]


def render(rows: Sequence[Row]) -> str:
    def line(stage: str, state: str, passed: str, minutes: str, note: str = "") -> str:
        return f"{stage:<18}{state:<14}{passed:>9}{minutes:>9}  {note}".rstrip()

    lines = [line("Stage", "Result", "Passed", "Minutes")]
    for row in rows:
        passed = sum(result.state == State.PASSED for result in row.results.values())
        lines.append(line(row.stage, row.state.value, f"{passed}/{len(row.results)}" if row.results else "-",
                          f"{row.seconds / 60:.1f}", f"needs {', '.join(row.unmet_needs)}" if row.unmet_needs else ""))
        for name, result in sorted(row.results.items()):
            if result.state not in (State.PASSED, State.NOT_RUN):
                lines.append(f"    {result.state.value}: {name}: {result.detail} ({result.log})")
    total = sum(row.seconds for row in rows)
    return "\n".join([*lines, line("All", worst([row.state for row in rows]).value, "", f"{total / 60:.1f}")])
