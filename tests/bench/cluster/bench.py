# SPDX-License-Identifier: GPL-3.0-or-later
"""CPU cost of a three-node local cluster: per unit started, and at rest with no console connected.

Both figures are the CPU time (user and system, all threads) of the agents, unit engines and their helper processes.
The units' own programs and qdctl are not counted.
"""
import argparse
import ctypes
import os
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), os.path.join(HERE, "..", "..", "support")]
os.environ.setdefault("QD_BUILD_DIR", os.path.join(HERE, "..", "..", "..", "build", "release"))

from local_cluster import LocalCluster  # noqa: E402
from qdtest import wait_for  # noqa: E402
from report import Figure, Report  # noqa: E402

NODES = 3
EMPTY = "at rest without units, % of one core"
BATCH = "start, many per command, ms of CPU each"
SINGLE = "start, one per command, ms of CPU each"
REST = "at rest with all units, % of one core"
UNIT = "[Service]\nExecStart=/bin/sleep infinity\n"
LIBC = ctypes.CDLL(None)


def daemons(cluster):
    """The PIDs of our programs on all nodes."""
    found = []
    for number in range(1, NODES + 1):
        for pid in cluster.processes(number):
            try:
                if os.path.basename(os.readlink(f"/proc/{pid}/exe")).startswith("quarterdeck"):
                    found.append(pid)
            except OSError:
                pass
    return found


def cpu_seconds(pid):
    clock = ctypes.c_int()
    if LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
        raise RuntimeError(f"process {pid} exited during the measurement")
    return time.clock_gettime(clock.value)


def measure(pids, work):
    """The CPU seconds that the processes use while work() runs, and the elapsed seconds."""
    before, began = sum(map(cpu_seconds, pids)), time.monotonic()
    work()
    return sum(map(cpu_seconds, pids)) - before, time.monotonic() - began


def percent_at_rest(pids, seconds):
    cpu, elapsed = measure(pids, lambda: time.sleep(seconds))
    return 100 * cpu / elapsed


def ms_per_start(cluster, pids, commands):
    """Each command waits until its units are active. The cost at rest during that time is included."""
    def start():
        for names in commands:
            cluster.ctl("unit", "start", "--wait", "600", *names, timeout=660)
    cpu, _ = measure(pids, start)
    return 1000 * cpu / sum(map(len, commands))


def run(cluster, options, report):
    template = os.path.join(cluster.dir, "sleep@.service")
    with open(template, "w", encoding="ascii") as file:
        file.write(UNIT)
    cluster.ctl("unit", "submit", template)
    wait_for(lambda: [node["state"].lower() for node in cluster.nodes().values()] == ["ready"] * NODES, 30, "all nodes")
    pids = daemons(cluster)
    report.tell(Figure(EMPTY, percent_at_rest(pids, options.seconds)))
    names = [f"sleep@{number}.service" for number in range(options.units)]
    # The single starts come last, when a cost that grows with the number of units is highest.
    split = options.units - max(1, options.units // 10)
    report.tell(Figure(BATCH, ms_per_start(cluster, pids, [names[:split]])))
    report.tell(Figure(SINGLE, ms_per_start(cluster, pids, [[name] for name in names[split:]])))
    report.tell(Figure(REST, percent_at_rest(pids, options.seconds)))
    active = sum(unit["activeState"] == "active" for unit in cluster.units().values())
    if active != options.units:
        raise RuntimeError(f"only {active} of {options.units} units are active")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--units", type=int, default=500, help="number of units, at least 2 (default: 500)")
    parser.add_argument("--seconds", type=float, default=30, help="length of each measurement at rest (default: 30)")
    parser.add_argument("--json", metavar="FILE", help="also write the figures to this file")
    options = parser.parse_args()
    if options.units < 2:
        parser.error("--units must be at least 2")
    cluster = LocalCluster(NODES, "127.0.0.231")
    try:
        cluster.start()
        report = Report("")
        run(cluster, options, report)
        report.end(options.json)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()
