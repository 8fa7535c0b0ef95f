// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"

#include <optional>
#include <sys/mount.h>
#include <sys/stat.h>

namespace qd::monitor {

/// A process's cgroup in the hierarchy whose line in /proc/PID/cgroup has `marker` before it.
inline std::optional<std::string> cgroupOf(const std::string &pid, const std::string &marker)
{
    const std::string groups = '\n' + readSmallFile("/proc/" + pid + "/cgroup");
    const size_t line = groups.find(marker);
    if (line == std::string::npos)
        return std::nullopt;
    const size_t start = line + marker.size();
    return groups.substr(start, groups.find('\n', start) - start);
}

inline std::optional<std::string> ownCgroup(const std::string &marker)
{
    return cgroupOf("self", marker);
}

/// Makes runc create the container's cgroup below the unit's. Needs a private mount namespace.
inline void prepareCgroups()
{
    // On a hybrid hierarchy, runc 1.1 resolves a relative path against the root of the unified
    // tree, which would take the container out of its unit. Without the mount it leaves it alone.
    umount2("/sys/fs/cgroup/unified", MNT_DETACH);
    if (access("/sys/fs/cgroup/cgroup.controllers", F_OK) != 0)
        return;
    // On cgroup v2, runc creates a sibling of its own cgroup, and only leaves may have processes.
    const auto own = ownCgroup("\n0::");
    if (!own)
        return;
    const std::string leaf = "/sys/fs/cgroup" + *own + "/monitor";
    mkdir(leaf.c_str(), 0755);
    const FileDescriptor members(open((leaf + "/cgroup.procs").c_str(), O_WRONLY | O_CLOEXEC));
    writeFully(members.get(), "0");
}

/// On a hybrid hierarchy, moves the caller to this path of the unified tree, which runc leaves
/// alone.
inline bool joinUnifiedCgroup(const std::string &path)
{
    const std::string members = "/sys/fs/cgroup/unified" + path + "/cgroup.procs";
    return writeFully(FileDescriptor(open(members.c_str(), O_WRONLY | O_CLOEXEC)).get(), "0");
}

} // namespace qd::monitor
