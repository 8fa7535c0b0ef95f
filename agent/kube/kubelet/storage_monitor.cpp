// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/storage_monitor.h"

#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kubelet/engine/storage_limits.h"
#include "shared/base/log.h"
#include "shared/os/process.h"

namespace qd::kube::kubelet {
namespace {

constexpr qint64 kMinStoragePauseMs = 10'000;
constexpr qint64 kMaxStoragePauseMs = 120'000;
/// The pause is this many times as long as the scans before it.
constexpr qint64 kStoragePauseFactor = 20;
constexpr int kStorageScanTimeoutMs = 120'000;

/// `directories` and the result have the same keys. A missing directory counts as empty.
Task<QMap<QString, qint64>> measureDirectories(StringMap directories)
{
    QMap<QString, qint64> sizes;
    if (directories.isEmpty())
        co_return sizes;
    const os::Command command{
        QStringList{"du", "-sxk", "--"} + directories.values(), kStorageScanTimeoutMs};
    // The sizes are valid even if du fails because a file has vanished.
    QD_CO_TRY_ASSIGN(ran, co_await os::run(command));
    for (const QString &line : QString::fromUtf8(ran->output).split(u'\n', Qt::SkipEmptyParts))
        sizes.insert(
            directories.key(line.section(u'\t', 1)), line.section(u'\t', 0, 0).toLongLong() * 1024);
    co_return sizes;
}

Task<> evictIfOverLimit(const NodeServices *node, QJsonObject pod)
{
    const nativeruntime::Layout &layout = node->runtime.services()->layout;
    const QString uid = stringAt(pod, "metadata.uid");
    StringMap volumes;
    for (const QJsonObject &volume : emptyDirsOnDisk(pod)) {
        const QString name = stringAt(volume, "name");
        volumes.insert(name, PodPaths(layout, uid).state + "/volumes/" + name);
    }
    StringMap layers;
    for (const nativeruntime::Instance *instance : node->runtime.podContainers(uid)) {
        if (const auto &run = instance->record(); run.pod && instance->status().pid != 0)
            layers.insert(run.pod->container, layout.data(run.id) + "/upper");
    }
    QD_CO_TRY_ASSIGN(inVolumes, co_await measureDirectories(volumes));
    QD_CO_TRY_ASSIGN(inLayers, co_await measureDirectories(layers));
    const auto kept = checkStorageLimits(pod, {*inVolumes, *inLayers});
    if (const auto worker = node->workers->find(uid); !kept && worker != node->workers->end())
        worker->second->evict(kept.error().text());
    co_return {};
}

} // namespace

Task<> enforceStorageLimits(const NodeServices *node)
{
    for (qint64 pauseMs = 0;;) {
        co_await sleepFor(
            std::chrono::milliseconds(std::clamp(pauseMs, kMinStoragePauseMs, kMaxStoragePauseMs)));
        QList<QJsonObject> pods;
        for (const auto &entry : *node->workers) {
            const PodMachine &machine = entry.second->machine();
            if (!machine.isEnding() && hasStorageLimits(machine.pod()))
                pods.append(machine.pod());
        }
        if (pods.isEmpty() ||
            upgradeHistoryOf(node->context.state()).awaits(upgrade::Rule::DiskLimits))
            co_return {};
        if (!node->isSynced) // the cache may lack the upgrade's state
            continue;
        const qint64 beganMs = node->context.clock.monotonicMs();
        for (const QJsonObject &pod : std::as_const(pods)) {
            const auto checked = co_await evictIfOverLimit(node, pod);
            if (!checked)
                qCWarning(lcNode).noquote() << "Cannot measure the disk usage of pod"
                                            << describePod(pod) + u':' << checked.error().text();
        }
        pauseMs = (node->context.clock.monotonicMs() - beganMs) * kStoragePauseFactor;
    }
}

} // namespace qd::kube::kubelet
