// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/metrics/kernel_counters.h"

#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"

#include <QFile>
#include <dirent.h>
#include <unistd.h>

namespace qd::metrics {
namespace {

constexpr int kMaxCgroupDepth = 8;
constexpr qsizetype kContainerIdLength = 64;

QByteArray readKernelText(const QByteArray &path)
{
    return readOrEmpty(QFile::decodeName(path), kMaxKernelFileBytes);
}

bool pathExists(const QByteArray &path)
{
    return ::access(path.constData(), F_OK) == 0;
}

/// `total + amount * factor`; -1 if an operand is unknown or the result overflows.
qint64 addScaled(qint64 total, qint64 amount, qint64 factor = 1)
{
    if (total < 0 || amount < 0 || amount > (std::numeric_limits<qint64>::max() - total) / factor)
        return -1;
    return total + amount * factor;
}

/// Where the controllers are mounted.
struct Hierarchies {
    explicit Hierarchies(const QByteArray &top)
        : isV2(pathExists(top + "/cgroup.controllers"))
        , hasCpuStat(isV2 || pathExists(top + "/unified/cgroup.procs"))
        , memory(isV2 ? top : top + "/memory")
        , cpu(isV2 ? top : top + (hasCpuStat ? "/unified" : "/cpuacct"))
    {
    }

    qint64 cpuUs(const QByteArray &directory) const
    {
        if (hasCpuStat)
            return numberAfter(readKernelText(directory + "/cpu.stat"), "usage_usec ");
        const qint64 nanoseconds = numberAfter(readKernelText(directory + "/cpuacct.usage"));
        return nanoseconds < 0 ? -1 : nanoseconds / 1000;
    }

    qint64 memoryBytes(const QByteArray &directory) const
    {
        const qint64 used = numberAfter(
            readKernelText(directory + (isV2 ? "/memory.current" : "/memory.usage_in_bytes")));
        if (used < 0)
            return -1;
        const qint64 cache = numberAfter(
            readKernelText(directory + "/memory.stat"),
            isV2 ? "inactive_file " : "total_inactive_file ");
        return used - std::clamp<qint64>(cache, 0, used);
    }

    /// The kernel's root cgroup has no memory.current on v2, and is the only one with a release
    /// agent on v1.
    bool isNested() const
    {
        return isV2 ? pathExists(memory + "/memory.current")
                    : pathExists(memory + "/tasks") && !pathExists(memory + "/release_agent");
    }

    bool isV2;
    bool hasCpuStat;
    QByteArray memory;
    QByteArray cpu;
};

/// Adds the paths of the workloads' cgroups below `directory`, by base name.
void findWorkloads(const QByteArray &directory, int depth, QHash<QString, QByteArray> &found)
{
    DIR *const listing = depth < kMaxCgroupDepth ? ::opendir(directory.constData()) : nullptr;
    if (!listing)
        return;
    while (const dirent *entry = ::readdir(listing)) {
        if (entry->d_type != DT_DIR || entry->d_name[0] == '.' || found.size() >= kMaxWorkloads)
            continue;
        const QByteArray name(entry->d_name);
        const bool isWorkload = name.endsWith(".service") || name.startsWith("kubepods-pod") ||
                                name.startsWith("docker-") || name.size() == kContainerIdLength;
        // Under a host's systemd, the workloads are inside one of these services.
        const bool holdsWorkloads =
            name == "quarterdeck-workloads.service" || name == "quarterdeck-unitd.service";
        if (isWorkload && !holdsWorkloads)
            found.insert(QString::fromUtf8(name), directory + '/' + name);
        else
            findWorkloads(directory + '/' + name, depth + 1, found);
    }
    ::closedir(listing);
}

QHash<QString, CgroupCounters> readWorkloads(const Hierarchies &mounts)
{
    QHash<QString, CgroupCounters> counters;
    QHash<QString, QByteArray> paths;
    findWorkloads(mounts.cpu, 0, paths);
    for (auto path = paths.cbegin(); path != paths.cend(); ++path)
        counters[path.key()].cpuUs = mounts.cpuUs(path.value());
    if (!mounts.isV2) {
        paths.clear();
        findWorkloads(mounts.memory, 0, paths);
    }
    for (auto path = paths.cbegin(); path != paths.cend(); ++path)
        counters[path.key()].memoryBytes = mounts.memoryBytes(path.value());
    return counters;
}

/// Bridges, tunnels, bonds and VLANs are left out: their traffic also crosses one of these.
void readTraffic(const QByteArray &devices, KernelCounters &counters)
{
    constexpr qsizetype kSentColumn = 8;
    bool isFirst = true;
    for (const QByteArray &line : devices.split('\n')) {
        const qsizetype colon = line.indexOf(':');
        const QByteArray name = line.left(std::max<qsizetype>(colon, 0)).trimmed();
        const auto hasPrefix = [&name](const char *prefix) { return name.startsWith(prefix); };
        const std::array prefixes{"en", "em", "eth", "wl", "ww", "ib", "host"};
        if (name.contains('.') || std::ranges::none_of(prefixes, hasPrefix))
            continue;
        const QByteArrayList columns = line.mid(colon + 1).simplified().split(' ');
        counters.receivedBytes =
            addScaled(isFirst ? 0 : counters.receivedBytes, columns.value(0).toLongLong());
        counters.sentBytes =
            addScaled(isFirst ? 0 : counters.sentBytes, columns.value(kSentColumn).toLongLong());
        isFirst = false;
    }
}

qint64 readPressure(const QByteArray &path)
{
    const QByteArrayList words = wordsAfter(readKernelText(path), "some avg10=");
    const double percent = words.isEmpty() ? -1 : words.first().toDouble();
    return percent >= 0 && percent <= 100 ? qRound64(percent * 100) : -1;
}

} // namespace

Result<KernelCounters> readKernelCounters(const CounterSource &source)
{
    KernelCounters counters;
    NodeUsage &node = counters.gauges;
    const QByteArray stat = readKernelText(source.root + "/proc/stat");
    const QByteArray memory = readKernelText(source.root + "/proc/meminfo");
    const qint64 totalKiB = numberAfter(memory, "MemTotal:");
    node.memoryCapacityBytes = addScaled(0, totalKiB, 1024);
    node.cpuCapacityMillicores = stat.isEmpty() ? -1 : stat.count("\ncpu") * 1000;

    const Hierarchies mounts(source.root + "/sys/fs/cgroup");
    const bool isNested = mounts.isNested();
    if (isNested) {
        counters.cpuUs = mounts.cpuUs(mounts.cpu);
        node.memoryBytes = mounts.memoryBytes(mounts.memory);
        const qint64 limit = numberAfter(readKernelText(
            mounts.memory + (mounts.isV2 ? "/memory.max" : "/memory.limit_in_bytes")));
        if (limit > 0 && limit < node.memoryCapacityBytes)
            node.memoryCapacityBytes = limit;
        else // A container can have a boot ID of its own, but not a boot time.
            node.sharedHost =
                QStringLiteral("%1-%2").arg(numberAfter(stat, "btime ")).arg(totalKiB);
    } else {
        // user, nice, system, idle, iowait, irq, softirq
        if (const QByteArrayList ticks = wordsAfter(stat, "cpu "); ticks.size() >= 7) {
            counters.cpuUs = 0;
            for (const int busy : {0, 1, 2, 5, 6})
                counters.cpuUs = addScaled(
                    counters.cpuUs, ticks[busy].toLongLong(), 1'000'000 / sysconf(_SC_CLK_TCK));
        }
        if (const qint64 available = numberAfter(memory, "MemAvailable:");
            available >= 0 && available <= totalKiB)
            node.memoryBytes = addScaled(0, totalKiB - available, 1024);
    }
    const auto pressure = [&](const char *name) {
        return readPressure(
            isNested ? mounts.cpu + '/' + name + ".pressure"
                     : source.root + "/proc/pressure/" + name);
    };
    node.cpuPressure = pressure("cpu");
    node.memoryPressure = pressure("memory");
    node.ioPressure = pressure("io");

    if (const auto disk = os::fileSystemUsage(QString::fromUtf8(source.stateDirectory))) {
        node.diskBytes = disk->usedBytes;
        node.diskCapacityBytes = disk->usedBytes + disk->availableBytes;
    }
    readTraffic(readKernelText(source.root + "/proc/net/dev"), counters);
    if (source.withCgroups)
        counters.cgroups = readWorkloads(mounts);
    return counters;
}

} // namespace qd::metrics
