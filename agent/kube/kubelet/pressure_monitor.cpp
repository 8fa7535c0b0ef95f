// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/pressure_monitor.h"

#include "agent/host/trash/node_trash.h"
#include "shared/base/log.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include "shared/os/process.h"

#include <QDeadlineTimer>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::seconds kPressureInterval{10};
/// Between two scans of the pods' files that find no pod to evict.
constexpr std::chrono::seconds kDiskScanPause{60};
constexpr int kDiskScanTimeoutMs = 120'000;
constexpr std::chrono::seconds kEvictionTimeout{120};

Supply readSupply(Pressure resource, const QString &stateDirectory)
{
    if (resource == Pressure::Memory) {
        const QByteArray text = readOrEmpty("/proc/meminfo", 4096);
        const qint64 availableKiB = numberAfter(text, "MemAvailable:");
        return availableKiB < 0
                   ? Supply()
                   : Supply{availableKiB * 1024, numberAfter(text, "MemTotal:") * 1024};
    }
    const auto disk = os::fileSystemUsage(stateDirectory);
    return disk ? Supply{disk->availableBytes, disk->totalBytes} : Supply();
}

} // namespace

PressureMonitor::PressureMonitor(
    const NodeServices &node, const PodWorkers &workers, const QString &thresholds)
    : m_node(node)
    , m_layout(node.runtime.services()->layout)
    , m_workers(workers)
    , m_signals{{{Pressure::Memory, thresholds}, {Pressure::Disk, thresholds}}}
{
    for (PressureSignal &signal : m_signals)
        watch(&signal).spawn(&m_tasks, ignore); // it never ends
}

/// Each resource has its own task, so that a slow scan of the disk does not delay the other.
Task<> PressureMonitor::watch(PressureSignal *signal)
{
    sample(*signal);
    for (QDeadlineTimer pause(0);;) {
        co_await sleepFor(kPressureInterval);
        sample(*signal);
        if (signal->resource() == Pressure::Memory)
            ignore(co_await reportKills()); // it never fails
        if (!signal->isShort() || !pause.hasExpired())
            continue;
        const auto evicted = co_await evictOne(signal);
        if (!evicted.value_or(false) && signal->resource() == Pressure::Disk)
            pause.setRemainingTime(kDiskScanPause);
    }
}

void PressureMonitor::sample(PressureSignal &signal)
{
    signal.observe(
        readSupply(signal.resource(), m_layout.stateDirectory), m_node.context.clock.monotonicMs());
    if (!m_reporting.isRunning())
        m_reporting = report().spawn(&m_tasks, ignore); // the next sample retries
}

Task<> PressureMonitor::report()
{
    co_await yield(); // both signals get their first sample
    const Context &context = m_node.context;
    const ObjectPtr node = context.state().find({Kind::Node, {}, context.nodeName});
    if (!node || stringAt(node->json, "status.nodeInfo.machineID") != context.machineId)
        co_return {};
    const Mutation edit = [all = m_signals, nowMs = context.nowMs()](QJsonObject &json) {
        for (const PressureSignal &signal : all)
            nodes::setPressure(json, signal.resource(), signal.hasCondition(), nowMs);
        return Result<void>();
    };
    if (QJsonObject wanted = node->json; edit(wanted) && wanted == node->json)
        co_return {};
    QD_CO_TRY(co_await context.api.mutate(node->key, node->uid, edit));
    co_return {};
}

/// A container whose main process survives has no status that shows the kill.
Task<> PressureMonitor::reportKills()
{
    const qint64 nodeKills = numberAfter(readOrEmpty("/proc/vmstat", 32 << 10), "oom_kill ");
    if (std::exchange(m_nodeKills, nodeKills) == nodeKills)
        co_return {};
    QList<std::tuple<Key, QString, QString>> running;
    for (const auto &[uid, worker] : m_workers) {
        for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(uid)) {
            if (const auto &run = instance->record(); run.pod)
                running.append({worker->key(), run.id, run.pod->container});
        }
    }
    const QHash<QString, qint64> before = std::exchange(m_kills, {});
    for (const auto &[key, id, name] : std::as_const(running)) {
        const auto counters = co_await m_node.runtime.counters(id);
        const ObjectPtr pod = m_node.context.state().find(key);
        if (!counters || !pod)
            continue;
        m_kills.insert(id, counters->oomKills);
        if (counters->oomKills > before.value(id))
            m_node.context.events.record(
                *pod, "kubelet", EventType::Warning, "OOMKilled",
                "The kernel killed a process of the container " + name + ", which keeps running");
    }
    co_return {};
}

/// Ends once the pod's resources have been freed. False if no pod would help.
Task<bool> PressureMonitor::evictOne(PressureSignal *signal)
{
    if (signal->resource() == Pressure::Disk) {
        const auto pruned = co_await m_node.images.pruneUnused();
        if (pruned.value_or(false))
            co_await sleepFor(kPressureInterval); // their files are deleted in the background
        for (sample(*signal); signal->isShort(); sample(*signal)) {
            const auto freed = co_await m_node.runtime.trash().freeSpace(m_layout.stateDirectory);
            if (!freed)
                qCWarning(lcNode).noquote() << "Cannot empty the trash:" << freed.error().text();
            if (!freed.value_or(false))
                break;
        }
    }
    QList<PodFootprint> pods;
    for (const auto &entry : m_workers) {
        if (const PodMachine &machine = entry.second->machine(); machine.canEvict())
            pods.append({machine.pod()});
    }
    for (PodFootprint &one : pods) {
        const QString uid = stringAt(one.pod, "metadata.uid");
        auto measuring = signal->resource() == Pressure::Memory ? memoryOf(uid) : diskSpaceOf(uid);
        const auto bytes = co_await measuring;
        one.bytes = bytes.value_or(0);
    }
    sample(*signal); // the shortage may have ended meanwhile
    const QString victim = signal->selectVictim(pods);
    const auto worker = m_workers.find(victim);
    if (worker == m_workers.end())
        co_return false;
    qCWarning(lcNode).noquote() << "Evicting pod"
                                << describePod(worker->second->machine().pod()) + u':'
                                << signal->evictionMessage();
    worker->second->evict(signal->evictionMessage());
    const QDeadlineTimer deadline(kEvictionTimeout);
    while (!m_node.runtime.podContainers(victim).isEmpty() && !deadline.hasExpired())
        co_await sleepFor(std::chrono::seconds(1));
    co_return true;
}

Task<qint64> PressureMonitor::memoryOf(QString uid)
{
    QStringList ids;
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(uid))
        ids += instance->record().id;
    qint64 bytes = 0;
    for (const QString &id : std::as_const(ids)) {
        const auto counters = co_await m_node.runtime.counters(id);
        bytes += counters ? counters->memoryBytes : 0;
    }
    co_return bytes;
}

/// Of its emptyDir volumes and its containers' writable layers.
Task<qint64> PressureMonitor::diskSpaceOf(QString uid)
{
    os::Command command{{"du", "-scxk", "--", PodPaths(m_layout, uid).state}, kDiskScanTimeoutMs};
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(uid))
        command.arguments += m_layout.data(instance->record().id);
    // The total is valid even if du fails because a file has vanished.
    QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
    co_return ran->output.trimmed().split('\n').last().split('\t').first().toLongLong() * 1024;
}

} // namespace qd::kube::kubelet
