// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/former_node.h"

#include "agent/cluster/membership/identity.h"
#include "agent/cluster/membership/state_lock.h"
#include "agent/network/mesh/device.h"
#include "agent/network/mesh/state.h"
#include "agent/node/install/mesh_ticket.h"
#include "agent/node/install/restore.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/greeting.h"
#include "shared/base/host_port.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/join_token.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/verify.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QCoreApplication>
#include <QDir>
#include <cstdio>

namespace qd::install {
namespace {

/// An agent with another state directory is not the installed service.
Result<void> stopInstalledNode(const node::NodePaths &paths)
{
    if (QDir::cleanPath(paths.state) != node::NodePaths().state)
        return {};
    QD_TRY_ASSIGN(
        finished, os::runBlocking({.arguments = {resetScript()}, .forwardsOutput = true}));
    if (finished->exitCode != 0)
        return fail(code::io, "cannot stop the node; fix the cause, and run this again");
    return {};
}

/// The log's directory may be a mount point, so its files move into a subdirectory.
Result<void> setLogAside(const QDir &log, const QString &name)
{
    for (const QString &file : log.entryList(QDir::Files)) {
        QD_TRY(makeDirectory(log.filePath(name)));
        QD_TRY(renamePath(log.filePath(file), log.filePath(name + u'/' + file)));
    }
    return log.exists() ? syncPath(log.path()) : Result<void>();
}

} // namespace

QString resetScript()
{
    return QCoreApplication::applicationDirPath() + "/../lib/quarterdeck/quarterdeck-reset";
}

Result<void> forgetNode(const node::NodePaths &paths)
{
    QD_TRY(stopInstalledNode(paths));
    if (!QFileInfo::exists(paths.state))
        return {};
    QD_TRY_ASSIGN(lock, node::StateLock::take(paths));
    const QString name = QDateTime::currentDateTimeUtc().toString("'former-'yyyyMMdd-HHmmss-zzz");
    if (QFileInfo::exists(mesh::statePath(paths.state)))
        QD_TRY(mesh::removeDevice());
    QD_TRY(setLogAside(paths.wal(), name));
    // A worker keeps its key, under which the restored cluster may know it. The identities go
    // after the cluster's files, and the mesh's state last, because a node needs it to start.
    for (const QString &path :
         {paths.pki(), paths.state + "/encryption", paths.state + "/autonomy", paths.externalEtcd(),
          paths.madeAlone(), paths.restored(), paths.recovered(), unstartedRestoreFile(paths),
          paths.state + backup::kRestoredTargetFile, paths.identity(), paths.workerIdentity(),
          mesh::statePath(paths.state)}) {
        if (!QFileInfo::exists(path))
            continue;
        const QString directory = paths.state + u'/' + name;
        QD_TRY(makeDirectory(directory));
        QD_TRY(renamePath(path, directory + u'/' + QFileInfo(path).fileName()));
        QD_TRY(syncPath(QFileInfo(path).path()));
    }
    printf("This machine is no longer a node. It keeps its volumes.\n");
    fflush(stdout);
    return {};
}

Task<> requireOrphanedWorker(node::NodePaths paths, QSslCertificate authority)
{
    QD_CO_TRY_ASSIGN(worker, node::loadWorkerIdentity(paths));
    QD_CO_TRY_ASSIGN(credentials, security::PkiFolder(paths.worker()).node());
    const QString what =
        "this machine is a worker of the cluster \"" + worker->clusterName + "\", ";
    if (security::keyFingerprint(credentials->authority) != security::keyFingerprint(authority))
        co_return fail(code::conflict, what + "which has another CA; " + kKeepVolumesAdvice);
    for (const api::Voter &voter : worker->removed ? QList<api::Voter>() : worker->voters) {
        const auto cluster =
            co_await backup::greetAgent(voter.address, quint16(voter.controlPort), authority);
        if (cluster && *cluster == worker->clusterId)
            co_return fail(
                code::conflict,
                what + "whose voter " + voter.name +
                    " still runs. If it has no quorum, run `quarterdeckd recover` there; or " +
                    kKeepVolumesAdvice);
    }
    co_return {};
}

Task<> leaveForRestoredCluster(node::NodePaths paths, Invitation invitation)
{
    const bool isWorker = node::isWorkerFolder(paths);
    const auto own = isWorker
                         ? node::loadWorkerIdentity(paths).map(&node::WorkerIdentity::clusterId)
                         : node::loadIdentity(paths).map([](const node::NodeIdentity &voter) {
                               return node::idText(voter.cluster);
                           });
    const auto isRemoved = isWorker
                               ? node::loadWorkerIdentity(paths).map(&node::WorkerIdentity::removed)
                               : node::loadIdentity(paths).map(&node::NodeIdentity::removed);
    const auto credentials = security::PkiFolder(isWorker ? paths.worker() : paths.pki()).node();
    const auto token = security::JoinToken::parse(invitation.token);
    if (!own || !credentials || !token ||
        security::keyFingerprint(credentials->authority) != token->fingerprint)
        co_return {}; // joining reports these
    for (const QString &peer : std::as_const(invitation.peers)) {
        QD_CO_TRY_ASSIGN(place, parseHostPort(peer, rpc::kControlPort));
        // The voters of a mesh may be out of reach until this machine has entered it.
        auto cluster = clusterOfMeshTicket(paths);
        if (!cluster)
            cluster = co_await backup::greetAgent(place->host, place->port, credentials->authority);
        if (!cluster)
            continue;
        if (isRemoved.value_or(false))
            co_return forgetNode(paths);
        if (*cluster == *own)
            co_return {};
        if (!isWorker)
            co_return fail(
                code::conflict, "this machine is a voter of the cluster that this one was restored "
                                "from; " +
                                    kKeepVolumesAdvice);
        QD_CO_TRY(co_await requireOrphanedWorker(paths, credentials->authority));
        co_return forgetNode(paths);
    }
    co_return {};
}

} // namespace qd::install
