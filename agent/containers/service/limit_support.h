// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <optional>

namespace qd::containers {

/// The limits that this node's kernel can enforce. runc and Docker refuse the others.
struct LimitSupport {
    bool memory = true;
    bool cpu = true;
    bool processes = true;
    bool swap = true; ///< also if the node has no swap

    static LimitSupport detect(const QString &cgroups = QStringLiteral("/sys/fs/cgroup"));
};

/// False if the kernel does not account for swap, as with swapaccount=0.
bool canLimitSwap(const QString &cgroups = QStringLiteral("/sys/fs/cgroup"));

/// Clears the limits of a request or a launch that cannot be enforced. Returns a warning for each.
template <class Limits>
QStringList dropUnenforceable(Limits &limits, std::optional<LimitSupport> known = {})
{
    if (limits.memoryBytes == 0 && limits.cpuMillicores == 0 && limits.maxProcesses == 0)
        return {};
    const LimitSupport support = known ? *known : LimitSupport::detect();
    QStringList warnings;
    if (!support.memory && std::exchange(limits.memoryBytes, 0) > 0)
        warnings << "The memory limit is not enforced: the node has no memory controller. Add "
                    "cgroup_enable=memory to the kernel's command line and reboot";
    if (!support.swap && limits.memoryBytes > 0)
        warnings << "The memory limit does not cover swap: the node has no swap accounting";
    if (!support.cpu && std::exchange(limits.cpuMillicores, 0) > 0)
        warnings << "The CPU limit is not enforced: the node has no cpu controller with quotas";
    if (!support.processes && std::exchange(limits.maxProcesses, 0) > 0)
        warnings << "The process limit is not enforced: the node has no pids controller";
    return warnings;
}

template <class Limits>
QStringList limitWarnings(Limits limits, std::optional<LimitSupport> known = {})
{
    return dropUnenforceable(limits, known);
}

} // namespace qd::containers
