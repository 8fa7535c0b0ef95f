#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the Quarterdeck unit engine with Debian's systemd, booted in systemd-nspawn.

Each runs in its own namespaces on this machine. They run alternately, never at the same time. A ratio above 1 always
favors Quarterdeck, for times as well as rates. If systemd cannot be booted (it needs root and systemd-container), only
Quarterdeck is measured.

Start latency runs from the request to the manager's timestamp for the running process. All other times are measured by
the client, over the private socket. In the restart test ("comes again"), the unit engine is killed; systemd cannot be
killed, so it re-executes itself.
"""
import argparse
import json
import os
import statistics
import sys

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
os.environ.setdefault("QD_BUILD_DIR", os.path.join(SOURCE, "build", "release"))
sys.path[:0] = [os.path.join(SOURCE, "tests", "support"), os.path.join(SOURCE, "tests", "bench")]
# pylint: disable=wrong-import-position
from report import Figure, Guards, Report  # noqa: E402
from systemd_machine import SystemdMachine, can_boot  # noqa: E402
from unit_machine import UnitMachine  # noqa: E402

GUARDS = Guards("units", values=["log lines lost", "twenty that log: lines lost", "of 100 services kept over it"])


class Side:
    def __init__(self, machine, engine):
        self.machine, self.engine = machine, engine
        for name in ("private_bus.py", "measures.py"):
            with open(os.path.join(SOURCE, "tests", "bench", "units", name), encoding="utf-8") as file:
                self.folder = machine.put(name, file.read())

    def measure(self, what, *words):
        done = self.machine.run("/usr/bin/python3", f"{self.folder}/measures.py", what, *map(str, words), timeout=300)
        if done.returncode != 0:
            sys.exit(f"{self.engine}: {what}: {done.stderr}")
        return json.loads(done.stdout)


def percentile(values, part):
    return sorted(values)[min(len(values) - 1, int(len(values) * part))]


def measure(sides, options):
    """Figures, each of both sides."""
    def both(what, *words):
        return [side.measure(what, *words) for side in sides]

    def figure(name, values, more_is_better=False):
        return Figure(name, *values, more_is_better=more_is_better)

    def again():
        return [side.measure("again", options.services, side.engine) for side in sides]

    runs = both("start", options.starts)
    yield figure("service up ms, median", [statistics.median(run["up"]) for run in runs])
    yield figure("service up ms, p99", [percentile(run["up"], 0.99) for run in runs])
    yield figure("service down ms, median", [statistics.median(run["down"]) for run in runs])
    runs = again()
    yield figure(f"engine comes again, {options.services:,} services ms", [run["took"] for run in runs])
    yield figure(f"of {options.services:,} services kept over it", [run["kept"] for run in runs], True)
    yield figure(f"{options.programs:,} programs that end, ms", both("many", options.programs))
    yield figure(f"transaction of {options.units:,} units ms",
                 [statistics.median(times) for times in both("transaction", options.units)])
    yield figure(f"{options.units:,} unit files read ms", [statistics.median(times) for times in both("parse", options.units)])
    yield figure("timer of 1 ms late ms, worst", [max(late) for late in both("timers", 20)])
    logs = both("journal", options.lines, options.rate, 1)
    yield figure("log lines a second", [log["rate"] for log in logs], True)
    yield figure("log lines lost", [log["lost"] for log in logs])
    yield figure("longest wait of who logs ms", [log["longest"] for log in logs])
    yield figure("service up meanwhile ms, median", [statistics.median(log["up"]) for log in logs])
    logs = both("journal", options.lines, options.rate, 20)
    yield figure("twenty that log: lines a second", [log["rate"] for log in logs], True)
    yield figure("twenty that log: lines lost", [log["lost"] for log in logs])
    yield figure("twenty that log: longest wait ms", [log["longest"] for log in logs])
    # Once more, beside all that was made since.
    runs = again()
    yield figure(f"comes again beside {options.units:,} idle units ms", [run["took"] for run in runs])


def arguments():
    parser = argparse.ArgumentParser(prog="./qd bench units", description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--starts", type=int, default=200, help="services to start and stop (default: 200)")
    parser.add_argument("--programs", type=int, default=500, help="concurrent oneshot services (default: 500)")
    parser.add_argument("--units", type=int, default=1000, help="transaction size and files to load (default: 1000)")
    parser.add_argument("--lines", type=int, default=250_000, help="lines logged by one service (default: 250000)")
    parser.add_argument("--rate", type=int, default=50_000, help="log lines per second (default: 50000)")
    parser.add_argument("--services", type=int, default=100, help="services running during a restart (default: 100)")
    parser.add_argument("--alone", action="store_true", help="do not measure systemd")
    parser.add_argument("--json", help="also write the results to this file")
    return parser.parse_args()


def main():
    options = arguments()
    machines = [UnitMachine({})]
    try:
        sides = [Side(machines[0], "ours")]
        if can_boot() and not options.alone:
            machines.append(SystemdMachine().boot())
            sides.append(Side(machines[1], "systemd"))
        else:
            print("systemd is not measured: it wants root and the package systemd-container" if not options.alone else
                  "systemd is not measured")
        report = Report("systemd", guards=GUARDS)
        for found in measure(sides, options):
            report.tell(found)
        report.end(options.json)
    finally:
        for machine in machines:
            machine.stop()
            machine.remove()


if __name__ == "__main__":
    main()
