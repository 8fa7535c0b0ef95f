// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/stats/engine/figures.h"

#include "shared/formats/kube/json.h"
#include "shared/os/proc.h"

namespace qd::kube::stats {
namespace {

using nativeruntime::KernelFileReader;

constexpr qint64 kMicrosecondsPerTick = 10'000;

qint64 scaled(qint64 value, qint64 factor, qint64 divisor = 1)
{
    return value < 0 ? -1 : value * factor / divisor;
}

void readContainer(ContainerStats &container, const KernelFileReader &read)
{
    const auto directories = nativeruntime::cgroupDirectories(
        read(QStringLiteral("/proc/%1/cgroup").arg(container.pid)));
    const bool isV1 = directories.contains("cpuacct");
    const auto file = [&](const QByteArray &name) {
        const QString directory =
            directories.value(isV1 ? name.left(name.indexOf('.')) : QByteArray());
        return directory.isEmpty() ? QByteArray()
                                   : read(directory + u'/' + QString::fromLatin1(name));
    };
    container.cgroup = u'/' + directories.value(isV1 ? "cpuacct" : "").section(u'/', isV1 ? 5 : 4);
    const QByteArray cpu = file("cpu.stat");
    const QByteArray memory = file("memory.stat");
    Figures &out = container.figures;
    out.cpuUs = isV1 ? scaled(numberAfter(file("cpuacct.usage")), 1, 1000)
                     : numberAfter(cpu, "usage_usec ");
    if (container.cpuLimitMillicores > 0) {
        out.periods = numberAfter(cpu, "nr_periods ");
        out.throttledPeriods = numberAfter(cpu, "nr_throttled ");
        out.throttledUs = isV1 ? scaled(numberAfter(cpu, "throttled_time "), 1, 1000)
                               : numberAfter(cpu, "throttled_usec ");
    }
    out.usageBytes = numberAfter(file(isV1 ? "memory.usage_in_bytes" : "memory.current"));
    const qint64 inactive = numberAfter(memory, isV1 ? "total_inactive_file " : "inactive_file ");
    if (out.usageBytes >= 0)
        out.workingSetBytes = out.usageBytes - std::clamp<qint64>(inactive, 0, out.usageBytes);
    out.rssBytes = numberAfter(memory, isV1 ? "total_rss " : "anon ");
    out.cacheBytes = numberAfter(memory, isV1 ? "total_cache " : "file ");
    out.oomKills = numberAfter(file(isV1 ? "memory.oom_control" : "memory.events"), "oom_kill ");
    out.threads = numberAfter(file("pids.current"));
}

Interfaces parseInterfaces(const QByteArray &text)
{
    Interfaces interfaces;
    for (const QByteArray &line : text.split('\n')) {
        const qsizetype colon = line.indexOf(':');
        const QString name = QString::fromUtf8(line.left(colon).trimmed());
        if (colon < 0 || name == u"lo")
            continue;
        for (const QByteArray &column : line.mid(colon + 1).simplified().split(' '))
            interfaces[name].append(column.toLongLong());
    }
    return interfaces;
}

void readMachine(NodeStats &node, const KernelFileReader &read)
{
    const QByteArray memory = read("/proc/meminfo");
    const auto bytes = [&memory](const char *label) {
        return scaled(numberAfter(memory, label), 1024);
    };
    node.memoryBytes = bytes("MemTotal:");
    if (node.memoryBytes >= 0) {
        node.figures.usageBytes = node.memoryBytes - bytes("MemFree:");
        node.figures.workingSetBytes = node.memoryBytes - bytes("MemAvailable:");
    }
    node.figures.rssBytes = bytes("AnonPages:");
    node.figures.cacheBytes = bytes("Cached:");
    const QByteArray stat = read("/proc/stat");
    node.bootMs = scaled(numberAfter(stat, "btime "), 1000);
    node.cores = stat.count("\ncpu");
    // user, nice, system, idle, iowait, irq, softirq
    if (const QByteArrayList ticks = wordsAfter(stat, "cpu "); ticks.size() >= 7) {
        node.figures.cpuUs = 0;
        for (const int column : {0, 1, 2, 5, 6})
            node.figures.cpuUs += ticks[column].toLongLong() * kMicrosecondsPerTick;
    }
}

} // namespace

void readFigures(NodeStats &node, const KernelFileReader &read)
{
    readMachine(node, read);
    for (PodStats &pod : node.pods) {
        for (ContainerStats &container : pod.containers)
            readContainer(container, read);
        pod.containers.removeIf([](const ContainerStats &each) { return each.figures.cpuUs < 0; });
        if (!pod.containers.isEmpty() && !boolAt(pod.pod, "spec.hostNetwork"))
            pod.interfaces = parseInterfaces(
                read(QStringLiteral("/proc/%1/net/dev").arg(pod.containers.first().pid)));
    }
    node.pods.removeIf([](const PodStats &pod) { return pod.containers.isEmpty(); });
}

} // namespace qd::kube::stats
