# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd's v3 API over gRPC: puts and ranges of 256-byte values on the leader, and memory with many keys."""
import argparse
import json
import statistics
import subprocess
from typing import Iterator

from qdtest import program
from report import Figure
from sides import both, stop_all

KEYS = 1000
MODES = {"range": "range", "local-range": "serializable range", "put": "put"}


def load(side, mode: str, clients: int, keys: int, seconds: int = 1) -> dict[str, float]:
    command = [program("qd-v3-load"), side.endpoint(side.leader()), mode, str(clients), str(keys), str(seconds)]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def rates(sides: list, where: str, options: argparse.Namespace) -> Iterator[Figure]:
    for mode, word in MODES.items():
        for clients in options.connections:
            rounds = [[load(side, mode, clients, KEYS, options.seconds) for side in sides]
                      for _ in range(options.rounds)]
            for figure, unit in (("rate", "/s"), ("p99", " p99 ms")):
                ours, etcd = (statistics.median(run[figure] for run in runs) for runs in zip(*rounds))
                by = f"{clients} client" + ("s" if clients > 1 else "")
                yield Figure(f"{where}, v3 {word}{unit}, {by}", ours, etcd, figure == "rate")


def measure(options: argparse.Namespace) -> Iterator[Figure]:
    keys = max(KEYS, options.keys[0])
    for nodes in options.nodes:
        where = "1 node" if nodes == 1 else f"{nodes} nodes"
        sides = both(nodes)
        try:
            # Before the timed puts, after which the faster store has the longer history.
            for side in sides:
                load(side, "fill", 64, keys)
            yield Figure(f"{where}, v3 memory MiB, {keys:,} keys", *(side.memory(side.leader()) for side in sides))
            yield from rates(sides, where, options)
        finally:
            stop_all(sides)
