# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one test in its own network, mount, IPC and PID namespaces and its own cgroups.

Tests can then use fixed ports, abstract socket names and cgroup names while others run, and no process outlives its
test. CTest starts every test through this script (cmake/QdTestProperties.cmake).

    isolate.py [--host-network] [--host-cgroups] [--realtime] COMMAND...
"""
import argparse
import glob
import os
import signal
import subprocess
import sys

import control_groups

CGROUP_PREFIX = "qd-test-"
REALTIME_BUDGET_US = 4 * control_groups.REALTIME_BUDGET_US


def remove_stale_cgroups(parents):
    """Removes the cgroups of earlier runs that were killed, for example by a CTest timeout."""
    for parent in parents:
        for group in glob.glob(os.path.join(parent, CGROUP_PREFIX + "*")):
            if not os.path.exists("/proc/" + group.rsplit("-", 1)[1]):
                control_groups.try_remove(group)


def isolated(command, host_network):
    """The command line that runs `command` in new namespaces. The shell stays as PID 1 to reap orphans."""
    namespaces = ["--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"]
    script = '"$@"; exit $?'
    if not host_network:
        namespaces.append("--net")
        script = "ip link set lo up && " + script
    return ["setpriv", "--pdeathsig", "KILL", "unshare", *namespaces, "sh", "-c", script, "sh", *command]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--host-network", action="store_true", help="do not create a network namespace")
    parser.add_argument("--host-cgroups", action="store_true", help="do not create cgroups")
    parser.add_argument("--realtime", action="store_true", help="reserve a realtime CPU budget for the cgroup")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    os.environ["QD_KEYCHAIN"] = "off"  # a developer's session bus is reachable through the shared file system
    if os.geteuid() != 0:
        print("Not root: running without namespaces. Use ./qd test to run tests in parallel.", flush=True)
        os.execvp(options.command[0], options.command)

    parents = [] if options.host_cgroups else control_groups.parents()
    remove_stale_cgroups(parents)
    groups = [os.path.join(parent, f"{CGROUP_PREFIX}{os.getpid()}") for parent in parents]
    budget = REALTIME_BUDGET_US if options.realtime else 0
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl+C reaches the test too; wait for it, then clean up
    status = subprocess.call(isolated(options.command, options.host_network),
                             preexec_fn=lambda: control_groups.enter(groups, budget))
    control_groups.remove(groups)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
