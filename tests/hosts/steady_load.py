# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests at a fixed rate, which a slow response does not lower."""
import contextlib
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from stock_host import log

RATE = 50
MAX_SECONDS = 300
MAX_IN_FLIGHT = RATE * 40


@contextlib.contextmanager
def no_failed_request(request: Callable[[int], object]) -> Iterator[None]:
    """Calls `request` with rising numbers during the block, and for a second after it. None may raise."""
    has_ended = threading.Event()
    sent: list[Future[float]] = []

    def timed(number: int) -> float:
        began = time.monotonic()
        request(number)
        return time.monotonic() - began

    def send() -> None:
        began, remaining = time.monotonic(), RATE
        while remaining > 0:
            assert len(sent) < RATE * MAX_SECONDS, "the change has outlasted the load"
            time.sleep(max(0, began + len(sent) / RATE - time.monotonic()))
            sent.append(pool.submit(timed, len(sent)))
            remaining -= has_ended.is_set()

    with ThreadPoolExecutor(MAX_IN_FLIGHT) as pool:
        sender = pool.submit(send)
        try:
            yield
        finally:
            has_ended.set()
            sender.result()
    failed = [number for number, each in enumerate(sent) if each.exception()]
    causes = Counter(str(sent[number].exception())[:100] for number in failed)
    assert not failed, f"{len(failed)} of {len(sent)} requests failed, from {failed[0]} to {failed[-1]}: {causes}"
    log(f"{len(sent)} requests, none failed; the slowest took {max(each.result() for each in sent):.1f} s")
