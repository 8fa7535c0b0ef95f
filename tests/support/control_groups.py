# SPDX-License-Identifier: GPL-3.0-or-later
"""Control groups of its own for a machine that a test boots: two machines in one group would end each other's processes."""
import contextlib
import os
import re
import uuid
from pathlib import Path

from qdtest import wait_for

REALTIME_BUDGET_US = 50_000
MOUNT_POINT = "/sys/fs/cgroup"
UNIFIED = os.path.exists(f"{MOUNT_POINT}/cgroup.controllers")  # cgroup v2 alone, not v1 or hybrid
LEAF = "init.scope"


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


def _try_write(path, value):
    with contextlib.suppress(OSError), open(path, "r+", encoding="ascii") as file:
        file.write(value)


def _blocking_processes(group):
    """The processes that keep a v2 cgroup from passing on controllers. The machine's root cgroup may have any."""
    if not os.path.exists(f"{group}/cgroup.type"):
        return []
    with open(f"{group}/cgroup.procs", encoding="ascii") as file:
        return file.read().split()


def _enable_controllers(group):
    for controller in ("memory", "pids", "cpu", "cpuset", "io"):
        _try_write(f"{group}/cgroup.subtree_control", "+" + controller)


def parents():
    """Where to create cgroups, one directory per hierarchy. On v2 this is the closest ancestor without processes, with
    the controllers enabled."""
    if not UNIFIED:
        return current()
    for pid in _blocking_processes(MOUNT_POINT):  # a container's top cgroup has no ancestor to use
        with contextlib.suppress(OSError):
            os.makedirs(f"{MOUNT_POINT}/{LEAF}", exist_ok=True)
        _try_write(f"{MOUNT_POINT}/{LEAF}/cgroup.procs", pid)
    found = []
    for own in current():
        group = MOUNT_POINT
        for name in own.removeprefix(MOUNT_POINT).rstrip("/").split("/"):
            group = os.path.normpath(os.path.join(group, name))
            if _blocking_processes(group):
                break
            _enable_controllers(group)
            found = [group]
    return found


def new():
    """Folders, one a hierarchy, that are not there yet; none for a user who is not root."""
    name = "qd-units-" + uuid.uuid4().hex
    return [os.path.join(parent, name) for parent in (parents() if os.geteuid() == 0 else [])]


def enter(groups, realtime_us=REALTIME_BUDGET_US, leaf=UNIFIED):
    """Puts this process there. With `leaf` it enters a child cgroup, so that the group can pass on v2 controllers."""
    for group in groups:
        group = os.path.join(group, LEAF) if leaf else group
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


def cpu_seconds(groups):
    """The CPU time of all processes that have run in these cgroups, or 0 if no hierarchy counts it."""
    counts = [0.0]
    for group in groups:
        for name, pattern, scale in (("cpu.stat", r"usage_usec (\d+)", 1e-6), ("cpuacct.usage", r"(\d+)", 1e-9)):
            with contextlib.suppress(FileNotFoundError):
                counts += [int(count) * scale for count in re.findall(pattern, Path(group, name).read_text())]
    return max(counts)


def remove(groups):
    """Once their last process has ended."""
    for group in groups:
        try:
            wait_for(lambda g=group: try_remove(g), 10, f"the end of the last process in {group}")
        except AssertionError as error:
            error.add_note("\n".join(_describe_processes(group)))
            raise


def _describe_processes(group):
    for file in Path(group).rglob("cgroup.procs"):
        with contextlib.suppress(OSError):  # it may have ended just now
            for pid in file.read_text().split():
                yield f"{file.parent.name}: " + Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ")


def try_remove(group):
    try:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)
    except OSError:
        return False
    return True
