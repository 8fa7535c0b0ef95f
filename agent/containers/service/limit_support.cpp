// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/limit_support.h"

#include "shared/os/files.h"

#include <QDir>
#include <sys/sysinfo.h>

namespace qd::containers {
namespace {

/// Whether a controller of cgroup v2, which always has the file `basic`, also has `optional`.
bool hasControllerFile(const QString &cgroups, const char *basic, const char *optional)
{
    // The root has no limits, unless it is only the root of a namespace.
    for (const QString &name : QDir(cgroups).entryList(QDir::Dirs | QDir::NoDotDot)) {
        const QDir group(cgroups + u'/' + name);
        if (group.exists(basic))
            return group.exists(optional);
    }
    return true; // the controller is not in use yet
}

} // namespace

bool canLimitSwap(const QString &cgroups)
{
    if (QFileInfo::exists(cgroups + "/memory/memory.limit_in_bytes"))
        return QFileInfo::exists(cgroups + "/memory/memory.memsw.limit_in_bytes");
    return hasControllerFile(cgroups, "memory.max", "memory.swap.max");
}

LimitSupport LimitSupport::detect(const QString &cgroups)
{
    struct sysinfo machine {};
    const bool swap = (sysinfo(&machine) == 0 && machine.totalswap == 0) || canLimitSwap(cgroups);
    const QDir root(cgroups);
    if (!root.exists("cgroup.controllers"))
        return {
            root.exists("memory/memory.limit_in_bytes"), root.exists("cpu/cpu.cfs_quota_us"),
            root.exists("pids/cgroup.procs"), swap};
    const QByteArrayList names =
        readOrEmpty(root.filePath("cgroup.controllers")).trimmed().split(' ');
    return {
        names.contains("memory"),
        names.contains("cpu") && hasControllerFile(cgroups, "cpu.weight", "cpu.max"),
        names.contains("pids"), swap};
}

} // namespace qd::containers
