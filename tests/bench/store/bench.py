#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the Quarterdeck store with Debian's etcd on this machine.

Both keep their own data on the same disk, with all syncs enabled. They run alternately, never at the same time, so
compare ratios rather than absolute figures. A ratio above 1 always favors Quarterdeck, for times as well as rates.

Parts:
  throughput  PUT, GET and quorum GET at 1, 64 and 256 connections, on one and three nodes
  v3          v3 puts and ranges over gRPC (16 clients share a connection), and memory
  tls         GET over TLS
  contents    memory, recursive GET and restart time with many keys
  watchers    1,000 and 10,000 watchers
  elections   time from killing the leader to a new leader, at two election timeouts
  failover    time until a write is accepted after the leader is killed or stopped
"""
import argparse
import os
import signal
import statistics
import sys
import tempfile
import time

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
os.environ.setdefault("QD_BUILD_DIR", os.path.join(SOURCE, "build", "release"))
sys.path[:0] = [os.path.join(SOURCE, "tests", "support"), os.path.join(SOURCE, "tests", "bench")]
# pylint: disable=wrong-import-position
import contents  # noqa: E402
import elections  # noqa: E402
import failover  # noqa: E402
import sides  # noqa: E402
import throughput  # noqa: E402
import tls  # noqa: E402
import v3  # noqa: E402
import watchers  # noqa: E402
from report import Report  # noqa: E402
from targets import GUARDS, TARGETS  # noqa: E402

PARTS = {"throughput": throughput, "v3": v3, "tls": tls, "contents": contents, "watchers": watchers,
         "elections": elections, "failover": failover}


def disk():
    """What the disk does alone: appended blocks of 4 KiB, each made durable; the median in microseconds."""
    with tempfile.NamedTemporaryFile(prefix="qd-sync-") as file:
        os.posix_fallocate(file.fileno(), 0, 8 << 20)
        os.fsync(file.fileno())
        times = []
        for number in range(1000):
            os.pwrite(file.fileno(), b"d" * 4096, number * 4096)
            began = time.perf_counter()
            os.fdatasync(file.fileno())
            times.append((time.perf_counter() - began) * 1e6)
        return statistics.median(times)


def numbers(text):
    return [int(word) for word in text.split(",")]


def parts(text):
    words = text.split(",")
    for word in words:
        if word not in PARTS:
            raise argparse.ArgumentTypeError(f"there is no part {word}; there are {', '.join(PARTS)}")
    return words


def arguments():
    parser = argparse.ArgumentParser(prog="./qd bench store", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", type=parts, default=list(PARTS), help="comma-separated parts to run (default: all)")
    parser.add_argument("--seconds", type=int, default=3, help="duration of each wrk run (default: 3)")
    parser.add_argument("--rounds", type=int, default=5, help="runs per store; the median is reported (default: 5)")
    parser.add_argument("--failovers", type=int, default=10, help="leader kills, and leader stops (default: 10)")
    parser.add_argument("--connections", type=numbers, default=[1, 64, 256], help="connection counts (default: 1,64,256)")
    parser.add_argument("--nodes", type=numbers, default=[1, 3], help="cluster sizes (default: 1,3)")
    parser.add_argument("--keys", type=numbers, default=[100_000, 1_000_000], help="key counts (default: 100000,1000000)")
    parser.add_argument("--watchers", type=numbers, default=[1000, 10_000], help="low,high count (default: 1000,10000)")
    parser.add_argument("--etcd", help="the etcd to compare with (default: download Debian 13's)")
    parser.add_argument("--json", help="also write the results to this file")
    return parser.parse_args()


def main():
    options = arguments()
    sides.Theirs.program = options.etcd or sides.download_etcd()
    # Whoever stops the bench leaves no cluster behind.
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit(128 + number))
    print(f"one fdatasync of 4 KiB: {disk():.0f} us (median of 1,000); {options.seconds} s a run of wrk, "
          f"median of {options.rounds}; load {os.getloadavg()[0]:.1f}")
    report = Report("etcd", TARGETS, GUARDS)
    for part in options.parts:
        for figure in PARTS[part].measure(options):
            report.tell(figure)
    report.end(options.json)


if __name__ == "__main__":
    main()
