# SPDX-License-Identifier: GPL-3.0-or-later
"""The format of tests/ledger.tsv, which has each suite's last result. Pure."""
import re
from collections.abc import Iterable
from dataclasses import dataclass
from enum import Enum

PATH = "tests/ledger.tsv"
HEADER = "suite\tcommit\tresult\tcpu_seconds\twall_seconds\tseed"
ROW = re.compile(r"(\S+)\t([0-9a-f]{7,40}|-)\t(passed|failed|flaky|never)"
                 r"\t(\d{1,9}\.\d)\t(\d{1,9}\.\d)\t(\d{1,10}|-)")
NONE = "-"


class Result(str, Enum):
    FAILED = "failed"
    FLAKY = "flaky"  # passed after a failure, with the same inputs
    NEVER = "never"
    PASSED = "passed"


@dataclass(frozen=True)
class Row:
    suite: str
    commit: str = NONE
    result: Result = Result.NEVER
    cpu_seconds: float = 0
    wall_seconds: float = 0
    seed: str = NONE  # of a failure; it is used again until the suite passes


def parse(text: str) -> dict[str, Row]:
    """Raises ValueError, because a skipped line could hide a failure."""
    header, *lines = text.splitlines() or [HEADER]
    if header != HEADER:
        raise ValueError(f"line 1: expected the columns {HEADER.split()}")
    rows = {}
    for number, line in enumerate(lines, 2):
        match = ROW.fullmatch(line)
        if not match or (match[2] == NONE) != (match[3] == Result.NEVER):
            raise ValueError(f"line {number}: invalid row {line[:80]!r}")
        if match[1] in rows:
            raise ValueError(f"line {number}: a second row for {match[1]}")
        rows[match[1]] = Row(match[1], match[2], Result(match[3]), float(match[4]), float(match[5]), match[6])
    return rows


def render(rows: Iterable[Row]) -> str:
    lines = [f"{row.suite}\t{row.commit}\t{row.result.value}\t{row.cpu_seconds:.1f}\t{row.wall_seconds:.1f}\t{row.seed}"
             for row in rows]
    return "\n".join([HEADER, *sorted(lines), ""])
