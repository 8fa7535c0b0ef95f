# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs qd-bench-fleet, and judges the guards in its output. With options, it only runs the program."""
import os
import re
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "bench")]
os.environ.setdefault("QD_BUILD_DIR", str(TESTS.parent / "build/release"))
from qdtest import program  # noqa: E402
from report import Figure, Guards, Report  # noqa: E402

LOOKUPS, WRITES = "lookups per rescheduled unit", "idle writes, 10 times the units, multiple"
GUARDS = Guards("fleet", values=[LOOKUPS, WRITES])


def main() -> None:
    command = [program("qd-bench-fleet"), *sys.argv[1:]]
    if sys.argv[1:]:
        os.execv(command[0], command)
    report = Report("", guards=GUARDS)
    run = subprocess.run(command, stdout=subprocess.PIPE, text=True)
    print(run.stdout)
    run.check_returncode()

    lookups = re.search(r"looks at units and machines, each([\d., ]+)", run.stdout)[1]
    few, many = re.search(r"at rest writes ([\d.]+) times .*\), ([\d.]+) with", run.stdout).groups()
    report.tell(Figure(LOOKUPS, max(map(float, lookups.replace(",", "").split()))))
    report.tell(Figure(WRITES, float(many) / float(few)))
    report.end()


if __name__ == "__main__":
    main()
