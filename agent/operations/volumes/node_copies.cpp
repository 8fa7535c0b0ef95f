// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/node_copies.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/containers/native/blocking.h"
#include "agent/host/trash/item_files.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/core/local_pods.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/rsync.h"
#include "agent/operations/volumes/tunnel.h"
#include "shared/async/file_worker.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/os/remove_tree.h"
#include "shared/protocol/api/methods/volumes.h"

#include <QDir>

namespace qd::volumes {

using namespace kube;

namespace {

constexpr std::chrono::milliseconds kLocalPoll{100};
/// For a pod that was deleted by force, and is still stopping.
constexpr std::chrono::minutes kMaxUnmountWait{2};

/// In a replicated volume, even a lookup blocks while I/O is suspended.
Task<bool> hasDirectory(const QString &path)
{
    return inWorker(fileWorkers(), [path] { return Result<bool>(QFileInfo(path).isDir()); });
}

Result<api::VolumeCopyFound> setAside(const CopyPaths &paths)
{
    if (QFileInfo::exists(paths.mountPoint))
        return fail(code::conflict, "DRBD still uses it");
    QD_TRY(removeTree(paths.staging));
    if (QFileInfo::exists(paths.installed)) {
        QD_TRY(makeDirectory(QFileInfo(paths.fenced).path()));
        QD_TRY(renamePath(paths.installed, paths.fenced));
        QD_TRY(syncPath(QFileInfo(paths.fenced).path()));
    }
    return api::VolumeCopyFound{QFileInfo::exists(paths.fenced)};
}

Result<void> removeLeftovers(const QFileInfoList &directories)
{
    for (const QFileInfo &directory : directories)
        QD_TRY(removeTree(directory.filePath()));
    return {};
}

class NodeCopies : public QObject {
public:
    explicit NodeCopies(const operations::Context &context)
        : m_kube(context.kubernetes)
        , m_pods(context.pods)
        , m_trash(context.trash)
        , m_stateDirectory(context.agent.workloads.stateDirectory)
        , m_runDirectory(context.agent.workloads.runDirectory)
    {
        rpc::Methods &methods = context.agent.methods;
        rpc::serveTask(methods, api::kNodeVolumeMeasure, this, &NodeCopies::measure, this);
        rpc::serve(methods, api::kNodeVolumeSend, this, &NodeCopies::send);
        rpc::serve(methods, api::kNodeVolumeReceive, this, &NodeCopies::receive);
        rpc::serve(methods, api::kNodeVolumeFind, [this](const auto &call) {
            call.reply(pathsOf(call.request()).map([](const CopyPaths &paths) {
                return api::VolumeCopyFound{QFileInfo::exists(paths.installed)};
            }));
        });
        rpc::serveTask(methods, api::kNodeVolumeFence, this, &NodeCopies::fence, this);
        rpc::serveTask(methods, api::kNodeVolumeDelete, this, &NodeCopies::remove, this);
        const QFileInfoList staged = QDir(kubelet::managedVolumePath(m_stateDirectory, ".staging"))
                                         .entryInfoList(QDir::Dirs | QDir::NoDotAndDotDot);
        if (!staged.isEmpty())
            m_sweep = inWorker(fileWorkers(), removeLeftovers, staged)
                          .spawn(this, [](const Result<void> &removed) {
                              if (!removed)
                                  qCWarning(lcNode).noquote() << removed.error().text();
                          });
    }

private:
    using TransferCall = rpc::CallOf<api::kNodeVolumeSend>;

    Result<CopyPaths> pathsOf(const api::VolumeCopy &copy) const
    {
        return CopyPaths::of(m_stateDirectory, copy.name, copy.copy);
    }

    Result<void> checkRsync() const
    {
        if (os::findProgram("rsync").isEmpty())
            return fail(
                code::unsupported, m_kube.nodeName + " has no rsync; run apt install rsync there");
        return {};
    }

    /// Null unless the volume is on this node.
    ObjectPtr ownVolume(const QString &name) const
    {
        const ObjectPtr volume = m_kube.state().find({kinds::kVolume, {}, name});
        return volume && kinds::managingNodeOf(*volume) == m_kube.nodeName ? volume : nullptr;
    }

    /// The directory to send. Once this node's cache has the hold, its kubelet mounts it no more.
    Task<QString> prepareSource(api::VolumeTransfer request)
    {
        QD_CO_TRY(checkRsync());
        QD_CO_TRY(co_await m_kube.cache.sync());
        const ObjectPtr volume = ownVolume(request.name);
        const auto move = volume ? kinds::VolumePlace::of(volume->json).move : std::nullopt;
        if (!move || move->target.id != request.copy || move->isHeld != request.isLast)
            co_return fail(code::conflict, "The move has ended or advanced");
        const QDeadlineTimer deadline(kMaxUnmountWait);
        while (request.isLast && m_pods && m_pods->usesClaim(kinds::claimKeyOf(*volume))) {
            if (deadline.hasExpired())
                co_return fail(code::conflict, "A pod on " + m_kube.nodeName + " has not stopped");
            co_await sleepFor(kLocalPoll);
        }
        const QString directory = directoryOf(m_stateDirectory, *volume);
        if (kubelet::isNewVolume(*volume, m_kube.machineId))
            QD_CO_TRY(makeDirectory(directory, 0777));
        QD_CO_TRY_ASSIGN(exists, co_await hasDirectory(directory));
        if (!*exists)
            co_return fail(code::notFound, directory + " is missing on " + m_kube.nodeName);
        co_return directory;
    }

    Task<api::VolumeSize> measure(api::VolumeTransfer request)
    {
        QD_CO_TRY_ASSIGN(directory, co_await prepareSource(request));
        QD_CO_TRY_ASSIGN(bytes, co_await trash::diskUsage(*directory));
        co_return api::VolumeSize{*bytes};
    }

    void send(const TransferCall &call)
    {
        prepareSource(call.request()).spawn(this, [this, call](const Result<QString> &directory) {
            if (!directory)
                return call.reply(fail(directory.error()));
            if (const auto stream = call.raw()->stream()) {
                auto *const end = new TunnelEnd(stream, this);
                end->run(TunnelEnd::Role::Sender, m_kube.nodeName, [&](int socket) {
                    return sendDirectory(socket, *directory, m_runDirectory);
                });
            }
        });
    }

    /// Ends a transfer to this copy that an earlier leader has started.
    void stopReceiver(const CopyPaths &paths) const { delete findChild<QObject *>(paths.staging); }

    void receive(const TransferCall &call)
    {
        const auto paths = checkRsync().and_then([&] { return pathsOf({call->name, call->copy}); });
        if (!paths)
            return call.reply(fail(paths.error()));
        stopReceiver(*paths);
        if (const auto stream = call.raw()->stream()) {
            auto *const end = new TunnelEnd(stream, this);
            end->setObjectName(paths->staging);
            end->run(TunnelEnd::Role::Receiver, m_kube.nodeName, [&](int socket) {
                return fill(socket, *paths, call->isLast, call->bytes);
            });
        }
    }

    /// File work goes on after its caller is cancelled, so the next caller must wait for it.
    Task<> awaitFileWork(CopyPaths paths)
    {
        while (m_sweep.isRunning() || m_installing.contains(paths.staging))
            co_await sleepFor(kLocalPoll);
        co_return {};
    }

    Task<> install(CopyPaths paths)
    {
        m_installing.insert(paths.staging);
        const auto installed = co_await inWorker(fileWorkers(), installCopy, paths);
        m_installing.remove(paths.staging);
        co_return installed;
    }

    /// What an interrupted transfer has brought needs no room again.
    static Task<control::Reservation> reserveFor(QString staging, qint64 bytes)
    {
        if (bytes > 0 && QFileInfo::exists(staging)) {
            QD_CO_TRY_ASSIGN(received, co_await trash::diskUsage(staging));
            bytes -= *received;
        }
        if (bytes <= 0)
            co_return control::Reservation();
        co_return co_await control::reserveRoom(staging, bytes, control::RoomUse::Volume);
    }

    Task<> fill(int socket, CopyPaths paths, bool isLast, qint64 bytes)
    {
        QD_CO_TRY(co_await awaitFileWork(paths));
        QD_CO_TRY_ASSIGN(exists, co_await hasDirectory(paths.data));
        if (*exists) { // complete, and possibly in use by now
            const QString parent = QFileInfo(paths.data).path();
            co_return co_await inWorker(fileWorkers(), syncPath, parent);
        }
        const bool isImage = !paths.mountPoint.isEmpty();
        // An image has been allocated whole.
        QD_CO_TRY_ASSIGN(room, co_await reserveFor(paths.staging, isImage ? 0 : bytes));
        if (isImage)
            QD_CO_TRY(co_await inWorker(fileWorkers(), prepareStaging, paths));
        else // at once, so that fence() cannot overtake it
            QD_CO_TRY(prepareStaging(paths));
        const auto received = co_await receiveDirectory(socket, paths.staging, isLast, isImage);
        if (!received && isImage && received.error().text().contains(u"No space left"))
            co_return fail(
                code::noSpace,
                "the data exceeds the volume's size; run qdctl volume replicate --size");
        QD_CO_TRY(received);
        if (isLast)
            co_return co_await shielded(this, install(paths));
        // The bulk reaches the disk while the pods still run.
        co_return co_await inWorker(fileWorkers(), syncStaging, paths);
    }

    Task<api::VolumeCopyFound> fence(api::VolumeCopy copy)
    {
        QD_CO_TRY_ASSIGN(paths, pathsOf(copy));
        QD_CO_TRY(co_await m_kube.cache.sync());
        const ObjectPtr volume = ownVolume(copy.name);
        if (volume && directoryOf(m_stateDirectory, *volume) == paths->data)
            co_return fail(code::conflict, "It is the current copy");
        stopReceiver(*paths);
        QD_CO_TRY(co_await awaitFileWork(*paths));
        co_return co_await inWorker(fileWorkers(), setAside, *paths);
    }

    Task<> remove(api::VolumeCopy copy)
    {
        QD_CO_TRY_ASSIGN(paths, pathsOf(copy));
        QD_CO_TRY_ASSIGN(item, trash::kItemFormat.decode<trash::Item>(copy.description));
        co_return co_await m_trash.put(paths->fenced, *item);
    }

    Context m_kube;
    const LocalPods *m_pods;
    trash::NodeTrash &m_trash;
    QString m_stateDirectory;
    QString m_runDirectory;
    TaskHandle m_sweep;
    QSet<QString> m_installing; ///< staging directories
};

} // namespace

control::Feature serveNodeCopies(const operations::Context &context)
{
    return std::make_unique<NodeCopies>(context);
}

} // namespace qd::volumes
