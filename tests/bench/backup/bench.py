# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how long a backup pauses PostgreSQL under pgbench. QD_BUILD_DIR chooses the build, TMPDIR the disk."""
import argparse
import os
import re
import statistics
import subprocess
import sys
import time
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "bench")]
os.environ.setdefault("QD_BUILD_DIR", str(TESTS.parent / "build/release"))
from busy_volumes import BusyVolumesCase  # noqa: E402
from report import Figure, Report  # noqa: E402

# With a fill factor of 10, which is quick to create. Every file of the table changes all the time.
SCALE_PER_GB = 7.2


def measure(node, gigabytes, options):
    """The pause of each round, in milliseconds."""
    node.start_postgresql("-c wal_level=minimal -c max_wal_senders=0 -c shared_buffers=16MB")
    subprocess.run(node.kubectl_command("exec", "pg", "--", "pgbench", "-i", "-I", "dtgp", "-F", "10", "-s",
                                        str(max(1, round(gigabytes * SCALE_PER_GB)))), check=True, capture_output=True)
    node.annotate("Pod", "pg", "backup-pause", "60s")
    node.start_pgbench(options.rate)
    pauses = []
    for _ in range(options.rounds):
        began = time.monotonic()
        run = node.cluster.ctl("backup", "create", timeout=3600)
        found = re.search(r"Paused .* for (\d+) ms", run.stderr)
        if not found:
            sys.exit(run.stdout)
        pauses.append(int(found[1]))
        size = node.backup("list")["items"][-1]["sizeBytes"] / 1e9
        print(f"  {size:.1f} GB in {time.monotonic() - began:.0f} s, paused for {pauses[-1]} ms", flush=True)
    node.stop_pod("pg")
    node.wait_gone("Pod", "pg")
    return pauses


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gigabytes", type=float, nargs="+", default=[1, 10])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rate", type=int, default=200, help="transactions a second")
    options = parser.parse_args()
    names = {size: f"median pause with {size:g} GB, ms" for size in options.gigabytes}
    node = BusyVolumesCase()
    try:
        node.setUpClass()
        node.import_postgresql()
        node.add_claim("pg")
        report = Report("")
        for size, name in names.items():
            report.tell(Figure(name, statistics.median(measure(node, size, options))))
        report.end()
    finally:
        node.doClassCleanups()


if __name__ == "__main__":
    main()
