// SPDX-License-Identifier: GPL-3.0-or-later
// Releases a pod's network and volumes.
#include "agent/containers/native/blocking.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/kubelet/engine/drain.h"
#include "agent/kube/kubelet/nfs_volumes.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/async/async.h"
#include "shared/formats/kube/empty_dirs.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

#include <QDir>

namespace qd::kube::kubelet {

Task<> PodWorker::releaseSandbox(bool keepsData)
{
    m_sandboxId.clear();
    m_addressRules.clear();
    QD_CO_TRY(co_await removePause());
    const bool hasRunDirectory = QFileInfo::exists(m_paths.run);
    if (keepsData && !hasRunDirectory && !m_sandbox->exists())
        co_return {};
    while (m_refreshing.isRunning())
        co_await sleepFor(std::chrono::milliseconds(10));
    // The marker goes first, so that the next agent does not adopt half a sandbox.
    auto removed = co_await detachNfsVolumes(m_paths);
    if (removed && !keepsData)
        removed = co_await trashEmptyDirs();
    if (removed)
        removed = co_await inWorker(m_services.workers, removeVolumes, m_paths, keepsData);
    Result<void> released;
    if (!m_machine.blocksClients() || !mayReleaseNetworkLast(m_machine.pod()))
        released = co_await releaseNetwork();
    if (hasRunDirectory && !keepsData)
        ignore(co_await m_services.units.stop(
            podSlice(m_uid))); // an empty slice that remains is harmless
    if (removed && !keepsData)
        removed = co_await m_node.csiVolumes->tearDown(m_uid);
    co_return removed ? released : removed;
}

/// A pod that is evicted, as by a drain, has not ended of its own accord, so its files may still be
/// needed. The kubelet's own evictions do not count: they have to free the space.
Task<> PodWorker::trashEmptyDirs()
{
    const QJsonObject pod = m_machine.pod();
    const QStringList names = trashedEmptyDirsOf(pod);
    const QString cause = stringAt(findCondition(pod, "DisruptionTarget"), "reason");
    if (names.isEmpty() || cause.isEmpty() || cause == u"TerminationByKubelet")
        co_return {};

    // The trash takes nothing that is mounted.
    QD_CO_TRY(co_await inWorker(m_services.workers, removeVolumes, m_paths, true));
    for (const QString &name : names) {
        const QString directory = m_paths.state + "/volumes/" + name;
        const trash::Item item{
            .reason = trash::reason::kContainer,
            .name = m_key.ns + u'/' + m_key.name,
            .volume = name,
            .isEphemeral = true};
        if (isDnsLabel(name) &&
            !QDir(directory).isEmpty(
                QDir::AllEntries | QDir::Hidden | QDir::System | QDir::NoDotAndDotDot))
            QD_CO_TRY(co_await m_node.runtime.trash().put(directory, item));
    }
    co_return {};
}

} // namespace qd::kube::kubelet
