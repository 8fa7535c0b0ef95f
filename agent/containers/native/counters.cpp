// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/counters.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"

#include <algorithm>

namespace qd::nativeruntime {
namespace {

/// The value of a line "KEY NUMBER".
qint64 keyedNumber(const QByteArray &text, const QByteArray &key)
{
    return std::max<qint64>(numberAfter(text, key + ' '), 0);
}

void addTraffic(containers::Counters &counters, const QByteArray &devices)
{
    constexpr qsizetype kSentBytesColumn = 8;
    for (const QByteArray &line : devices.split('\n')) {
        const qsizetype colon = line.indexOf(':');
        if (colon < 0 || line.left(colon).trimmed() == "lo")
            continue;
        const QByteArrayList columns = line.mid(colon + 1).simplified().split(' ');
        counters.receivedBytes += columns.value(0).toLongLong();
        counters.sentBytes += columns.value(kSentBytesColumn).toLongLong();
    }
}

} // namespace

QMap<QByteArray, QString> cgroupDirectories(const QByteArray &text)
{
    QMap<QByteArray, QString> directories;
    for (const CgroupMembership &cgroup : parseProcCgroups(text)) {
        const QString &controllers = cgroup.controllers;
        const QString mount = controllers.isEmpty() ? QString() : u'/' + controllers;
        for (const QByteArray &controller : controllers.toLatin1().split(','))
            directories.insert(controller, QStringLiteral("/sys/fs/cgroup") + mount + cgroup.path);
    }
    return directories;
}

Result<containers::Counters> readCounters(int pid, bool hasOwnNetwork, const KernelFileReader &read)
{
    const QString process = QStringLiteral("/proc/%1").arg(pid);
    const auto directories = cgroupDirectories(read(process + "/cgroup"));
    if (directories.isEmpty())
        return fail(code::notFound, QStringLiteral("The container has exited."));
    const auto file = [&](const char *controller, const char *name) {
        return read(directories.value(controller) + u'/' + QLatin1String(name)).trimmed();
    };
    containers::Counters counters;
    // As in `docker stats`, memory that the kernel can reclaim at once does not count.
    if (directories.contains("memory")) {
        counters.cpuUs = file("cpuacct", "cpuacct.usage").toLongLong() / 1000;
        counters.memoryBytes = file("memory", "memory.usage_in_bytes").toLongLong() -
                               keyedNumber(file("memory", "memory.stat"), "total_inactive_file");
        counters.oomKills = keyedNumber(file("memory", "memory.oom_control"), "oom_kill");
        counters.processes = file("pids", "pids.current").toLongLong();
    } else {
        counters.cpuUs = keyedNumber(file("", "cpu.stat"), "usage_usec");
        counters.memoryBytes = file("", "memory.current").toLongLong() -
                               keyedNumber(file("", "memory.stat"), "inactive_file");
        counters.oomKills = keyedNumber(file("", "memory.events"), "oom_kill");
        counters.processes = file("", "pids.current").toLongLong();
    }
    counters.memoryBytes = std::max<qint64>(counters.memoryBytes, 0);
    if (hasOwnNetwork)
        addTraffic(counters, read(process + "/net/dev"));
    return counters;
}

Result<containers::Counters> readLiveCounters(int pid, bool hasOwnNetwork, qint64 memoryLimitBytes)
{
    auto counters = readCounters(
        pid, hasOwnNetwork, [](const QString &path) { return readOrEmpty(path, 64 << 10); });
    if (counters)
        counters->memoryLimitBytes = memoryLimitBytes;
    return counters;
}

} // namespace qd::nativeruntime
