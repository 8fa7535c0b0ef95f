# SPDX-License-Identifier: GPL-3.0-or-later
"""Shortens a failing sequence by running it again without some of its steps."""
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from sequence import Step


def candidates(steps: list[Step]) -> Iterator[list[Step]]:
    """Simpler sequences, the shortest first. Each keeps the last step, at which the rule was broken."""
    *earlier, last = steps
    if earlier:
        yield [last]
    for step in reversed(earlier if len(earlier) > 1 else []):  # most faults are a pair of commands
        yield [step, last]
    size = len(earlier) // 2
    while size:
        for start in range(0, len(earlier), size):
            yield [*earlier[:start], *earlier[start + size:], last]
        size //= 2
    for index, step in enumerate(steps):
        if step.fault:
            yield [*steps[:index], step._replace(fault=""), *steps[index + 1:]]


def shrink(steps: list[Step], reproduce: Callable[[list[Step]], list[Step] | None], parallel: int,
           seconds: float) -> list[Step]:
    """`reproduce` returns the steps that ran until the same check failed, or None. No run starts after `seconds`."""
    deadline = time.monotonic() + seconds
    tried: set[tuple[Step, ...]] = set()
    with ThreadPoolExecutor(parallel) as pool:
        while steps and time.monotonic() < deadline:
            batch = [each for each in dict.fromkeys(map(tuple, candidates(steps))) if each not in tried][:parallel]
            if not batch:
                break
            tried.update(batch)
            steps = min(filter(None, pool.map(reproduce, map(list, batch))), key=len, default=steps)
    return steps
