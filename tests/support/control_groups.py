# SPDX-License-Identifier: GPL-3.0-or-later
"""Control groups of its own for a machine that a test boots: two machines in one group would end each other's processes."""
import contextlib
import os
import uuid

from qdtest import wait_for

REALTIME_BUDGET_US = 50_000


def current():
    """This process's folder in the hierarchies where the engine may want groups of its own."""
    with open("/proc/self/cgroup", encoding="ascii") as file:
        lines = [line.strip().split(":", 2) for line in file]
    found = []
    for _, controllers, path in lines:
        top = {"": "/sys/fs/cgroup/unified", "name=systemd": "/sys/fs/cgroup/systemd"}.get(
            controllers, f"/sys/fs/cgroup/{controllers}")
        if controllers == "" and not os.path.exists(f"{top}/cgroup.procs"):
            top = "/sys/fs/cgroup"
        if os.path.exists(f"{top}{path}/cgroup.procs"):
            found.append(f"{top}{path}")
    return found


def new():
    """Folders, one a hierarchy, that are not there yet; none for a user who is not root."""
    name = "qd-units-" + uuid.uuid4().hex
    return [os.path.join(parent, name) for parent in (current() if os.geteuid() == 0 else [])]


def enter(groups, realtime_us=REALTIME_BUDGET_US):
    """Puts this process there."""
    for group in groups:
        try:
            os.makedirs(group, exist_ok=True)
            budget = os.path.join(group, "cpu.rt_runtime_us")
            if os.path.exists(budget):  # a kernel that shares realtime out among groups gives a new one none
                # The parent has a budget to share only in tests with LOCK realtime.
                with contextlib.suppress(OSError), open(budget, "w", encoding="ascii") as file:
                    file.write(str(realtime_us))
            for name in ("cpuset.cpus", "cpuset.mems"):  # nobody comes in before they are said
                if all(os.path.exists(os.path.join(group, file)) for file in (name, "tasks")):  # version 1
                    with open(os.path.join(group, "..", name), encoding="ascii") as above:
                        values = above.read()
                    with open(os.path.join(group, name), "w", encoding="ascii") as file:
                        file.write(values)
            with open(os.path.join(group, "cgroup.procs"), "w", encoding="ascii") as file:
                file.write("0")
        except OSError:
            pass  # not ours to use: the machine then does without


def remove(groups):
    """Once their last process has ended."""
    for group in groups:
        wait_for(lambda g=group: try_remove(g), 10, f"the end of the last process in {group}")


def try_remove(group):
    try:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
    except OSError:
        return False
    return True
