# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one test in its own network, mount, IPC and PID namespaces and its own cgroups.

Tests can then use fixed ports, abstract socket names and cgroup names while others run, and no process outlives its
test. CTest starts every test through this script (cmake/QdTestProperties.cmake). The test's mounts are shared, as they
are under systemd, and it fails if it leaves the mounts, links, firewall tables or cgroups changed.

    isolate.py [--host-network] [--host-cgroups] [--realtime] COMMAND...
"""
import argparse
import glob
import os
import shlex
import signal
import subprocess
import sys

import control_groups

CGROUP_PREFIX = "qd-test-"
REALTIME_BUDGET_US = 4 * control_groups.REALTIME_BUDGET_US
# The kernel destroys a network namespace, and with it the peers of its links, a moment after its last process ends.
SCRIPT = """
[ -z "$own_network" ] || ip link set lo up || exit
mount --make-rshared / || exit
state() {
    cut -d' ' -f1,5 /proc/self/mountinfo | sed 's/^/mount /' | sort
    [ -z "$own_network" ] || { ip -brief link | sed 's/[ @].*//; s/^/link /'; nft list tables; }
    [ -z "$groups" ] || find $groups -mindepth 1 -type d | sed 's/^/cgroup /'
}
before=$(state)
"$@" || exit
for attempt in $(seq 50); do
    [ "$(state)" != "$before" ] || exit 0
    sleep 0.1
done
echo "FAIL: the test changed its machine (-: lost, +: left behind):"
state | grep -vxF "$before" | sed 's/^/+ /' | head -n 20
echo "$before" | grep -vxF "$(state)" | sed 's/^/- /'
exit 1
"""


def remove_stale_cgroups(parents):
    """Removes the cgroups of earlier runs that were killed, for example by a CTest timeout."""
    for parent in parents:
        for group in glob.glob(os.path.join(parent, CGROUP_PREFIX + "*")):
            if not os.path.exists("/proc/" + group.rsplit("-", 1)[1]):
                control_groups.try_remove(group)


def isolated(command, host_network, groups):
    """The command line that runs `command` in new namespaces. The shell stays as PID 1 to reap orphans."""
    namespaces = ["--mount", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if not host_network:
        namespaces.append("--net")
    script = f"own_network={'' if host_network else 'yes'} groups={shlex.quote(' '.join(groups))}{SCRIPT}"
    return ["setpriv", "--pdeathsig", "KILL", "unshare", *namespaces, "sh", "-c", script, "sh", *command]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--host-network", action="store_true", help="do not create a network namespace")
    parser.add_argument("--host-cgroups", action="store_true", help="do not create cgroups")
    parser.add_argument("--realtime", action="store_true", help="reserve a realtime CPU budget for the cgroup")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    cpu_log = os.environ.pop("QD_CPU_LOG", None)  # a nested call is already counted here
    os.environ["QD_KEYCHAIN"] = "off"  # a developer's session bus is reachable through the shared file system
    if os.geteuid() != 0:
        print("Not root: running without namespaces. Use ./qd test to run tests in parallel.", flush=True)
        os.execvp(options.command[0], options.command)

    parents = [] if options.host_cgroups else control_groups.parents()
    remove_stale_cgroups(parents)
    groups = [os.path.join(parent, f"{CGROUP_PREFIX}{os.getpid()}") for parent in parents]
    budget = REALTIME_BUDGET_US if options.realtime else 0
    signal.signal(signal.SIGINT, lambda *_: None)  # Ctrl+C reaches the test too; wait for it, then clean up
    status = subprocess.call(isolated(options.command, options.host_network, groups),
                             preexec_fn=lambda: control_groups.enter(groups, budget))
    if cpu_log:  # a parent's resource usage omits the processes that ended with their PID namespace
        with open(cpu_log, "a", encoding="ascii") as file:
            print(control_groups.cpu_seconds(groups), file=file)
    control_groups.remove(groups)
    return status if status >= 0 else 128 - status


if __name__ == "__main__":
    sys.exit(main())
