# SPDX-License-Identifier: GPL-3.0-or-later
"""delay_line.py MILLISECONDS FD FD: copies frames between two TAP devices, late. Not every kernel has netem."""
import collections
import contextlib
import os
import select
import sys
import time

MAX_FRAME_BYTES = 65536
MAX_QUEUED_FRAMES = 20000


def relay(seconds: float, first: int, second: int) -> None:
    """Returns when standard input is closed."""
    queue: collections.deque[tuple[float, int, bytes]] = collections.deque()
    while True:
        timeout = max(0.0, queue[0][0] - time.monotonic()) if queue else None
        for source in select.select([sys.stdin, first, second], [], [], timeout)[0]:
            if source is sys.stdin:
                return
            frame = os.read(source, MAX_FRAME_BYTES)
            if len(queue) < MAX_QUEUED_FRAMES:
                queue.append((time.monotonic() + seconds, second if source == first else first, frame))
        while queue and queue[0][0] <= time.monotonic():
            _, target, frame = queue.popleft()
            with contextlib.suppress(OSError):  # a device that is down loses the frame
                os.write(target, frame)


if __name__ == "__main__":
    relay(float(sys.argv[1]) / 1000, int(sys.argv[2]), int(sys.argv[3]))
