// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/survivors/node_directories.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/node_pods.h"
#include "agent/operations/backup/engine/survivors.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/file_worker.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"

#include <QDir>

namespace qd::survivors {
namespace {

/// It can be repeated.
Result<void> renameDirectory(const volumes::CopyPaths &from, const volumes::CopyPaths &to)
{
    if (QFileInfo::exists(from.mountPoint))
        return fail(code::conflict, "DRBD still uses it");
    if (!QFileInfo::exists(to.installed))
        QD_TRY(renamePath(from.installed, to.installed));
    else if (QFileInfo::exists(from.installed))
        return fail(code::conflict, to.installed + " already exists");
    return syncPath(QFileInfo(to.installed).path());
}

} // namespace

NodeDirectories::NodeDirectories(const operations::Context &context)
    : m_context(context)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serveTask(methods, api::kNodeVolumeDirectories, this, &NodeDirectories::list, this);
    rpc::serveTask(methods, api::kNodeVolumeRename, this, &NodeDirectories::rename, this);
}

/// Fails while a pod of the original cluster is left, so that its successor never shares its files.
Task<api::Items<QString>> NodeDirectories::list()
{
    const kube::Context &kube = m_context.kubernetes;
    QD_CO_TRY(co_await kube.cache.sync());
    QStringList left = m_context.kubelet.savedPods().keys();
    left.removeIf(kube::isStaticPodUid);
    for (const kube::ObjectPtr &pod : kube.state().podsOnNode(kube.nodeName))
        left.removeAll(pod->uid);
    if (!left.isEmpty())
        co_return fail(code::conflict, "Its pods from before the restore are still stopping");
    api::Items<QString> names;
    for (const QString &prefix : {QString(), kFencedPrefix}) {
        const QDir parent(
            kube::kubelet::managedVolumePath(m_context.agent.workloads.stateDirectory, prefix));
        const QStringList found = parent.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
        for (const QString &name : found.mid(0, backup::kMaxSurveyedDirectories))
            names.items.append(prefix + name);
    }
    co_return names;
}

Task<> NodeDirectories::rename(api::DirectoryRename request)
{
    const QString &state = m_context.agent.workloads.stateDirectory;
    const QString name = request.from.section(u'@', 0, 0);
    QD_CO_TRY_ASSIGN(from, volumes::CopyPaths::of(state, name, request.from.section(u'@', 1)));
    QD_CO_TRY_ASSIGN(
        to,
        volumes::CopyPaths::of(state, request.to.section(u'@', 0, 0), request.to.section(u'@', 1)));
    const kube::Context &kube = m_context.kubernetes;
    QD_CO_TRY(co_await kube.cache.sync());
    const kube::ObjectPtr volume = kube.state().find({kube::kinds::kVolume, {}, name});
    if (volume && kube::kinds::managingNodeOf(*volume) == kube.nodeName &&
        volumes::directoryOf(state, *volume) == from->data)
        co_return fail(code::conflict, "It is the current copy");
    co_return co_await inWorker(fileWorkers(), renameDirectory, *from, *to);
}

} // namespace qd::survivors
