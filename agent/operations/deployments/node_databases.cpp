// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/node_databases.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/containers/images/image_service.h"
#include "agent/containers/native/blocking.h"
#include "agent/containers/native/root_directory.h"
#include "agent/host/trash/item_files.h"
#include "agent/kube/core/local_pods.h"
#include "agent/kube/kinds/storage.h"
#include "agent/operations/deployments/upgrade_pod.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/rsync.h"
#include "shared/async/file_worker.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "shared/protocol/application/databases.h"

#include <QDeadlineTimer>
#include <QFileInfo>
#include <QScopeGuard>
#include <mutex>
#include <unistd.h>

namespace qd::deployments {
namespace {

constexpr qsizetype kMaxDataDirectories = 500;
constexpr std::chrono::minutes kMaxPodStopWait{2};
constexpr std::chrono::milliseconds kPodStopPoll{100};

Result<databases::Version> readVersion(const QString &volume, const QString &path)
{
    if (volume.isEmpty() || !QFileInfo(volume).isDir())
        return databases::Version();
    QD_TRY_ASSIGN(root, nativeruntime::RootDirectory::open(volume));
    return databases::versionOfData([&](const QString &name) -> std::optional<QByteArray> {
        const auto file = root->readFile(path + u'/' + name, databases::kMaxVersionFileBytes);
        if (!file && file.error().code != code::limit)
            return std::nullopt;
        return file.value_or(QByteArray());
    });
}

Result<void> syncFileSystem(const QString &directory)
{
    if (syncfs(openFile(directory).get()) != 0)
        return systemError(u"Cannot sync", directory);
    return {};
}

/// The space that a copy of a volume takes outside these of its directories.
Task<qint64> usageWithout(QString copy, QStringList directories)
{
    QD_CO_TRY_ASSIGN(whole, co_await trash::diskUsage(copy));
    qint64 bytes = *whole;
    for (const QString &directory : std::as_const(directories)) {
        const QString path = copy + u'/' + directory;
        // A path through a symbolic link may lead out of the volume.
        if (QFileInfo(path).canonicalFilePath() !=
            QFileInfo(copy).canonicalFilePath() + u'/' + directory)
            continue;
        QD_CO_TRY_ASSIGN(part, co_await trash::diskUsage(path));
        bytes -= *part;
    }
    co_return std::max<qint64>(bytes, 0);
}

/// It can be repeated. A crash between its two renames loses only the converted data.
Result<void> installUpgraded(const QString &scratch, const volumes::CopyPaths &paths)
{
    static std::mutex mutex; // file work continues after its caller is cancelled
    const std::scoped_lock lock(mutex);
    if (QFileInfo::exists(paths.installed))
        return syncPath(QFileInfo(paths.installed).path());
    QD_TRY(syncFileSystem(scratch));

    QD_TRY(makeDirectory(QFileInfo(paths.staging).path()));
    if (!QFileInfo::exists(paths.staging))
        QD_TRY(renamePath(scratch + u'/' + kUpgradedDirectory, paths.staging));
    return volumes::installCopy(paths); // which refuses anything but a directory
}

} // namespace

NodeDatabases::NodeDatabases(const operations::Context &context)
    : m_context(context)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serveTask(methods, api::kNodeDatabaseImage, this, &NodeDatabases::describeImage, this);
    rpc::serveTask(methods, api::kNodeDatabaseVersions, this, &NodeDatabases::readVersions, this);
    rpc::serveTask(methods, api::kNodeDatabaseRoom, this, &NodeDatabases::checkRoom, this);
    rpc::serveTask(methods, api::kNodeDatabaseInstall, this, &NodeDatabases::install, this);
    rpc::serveTask(methods, api::kNodeDatabaseMerge, this, &NodeDatabases::merge, this);
}

Result<QString> NodeDatabases::directoryOfVolume(const QString &name) const
{
    QD_TRY_ASSIGN(volume, volumes::findVolume(m_context.kubernetes.state(), name));
    if (kube::kinds::managingNodeOf(**volume) != m_context.kubernetes.nodeName)
        return fail(code::conflict, name + " is no longer on " + m_context.kubernetes.nodeName);
    return volumes::directoryOf(m_context.agent.workloads.stateDirectory, **volume);
}

Task<api::ImageTraits> NodeDatabases::describeImage(api::PinnedImage request)
{
    if (!m_context.images)
        co_return api::ImageTraits();
    auto preparing =
        m_context.images->prepareWith(request.image, images::PullPolicy::Never, {}, request.pin);
    QD_CO_TRY_ASSIGN(image, co_await preparing);
    api::ImageTraits traits{
        {},
        kube::stringsAt(image->config, "Entrypoint"),
        kube::stringsAt(image->config, "Cmd"),
        kube::objectAt(image->config, "Volumes").keys()};
    for (const QString &entry : kube::stringsAt(image->config, "Env"))
        traits.variables.insert(entry.section(u'=', 0, 0), entry.section(u'=', 1));
    co_return traits;
}

Task<api::DatabaseVersions> NodeDatabases::readVersions(api::DataDirectories request)
{
    QD_CO_TRY(require(request.items.size() <= kMaxDataDirectories, "Too many directories"));
    api::DatabaseVersions found;
    for (const api::DataDirectory &each : std::as_const(request.items)) {
        const Result<QString> root =
            each.volume.isEmpty() ? Result<QString>(each.nodePath) : directoryOfVolume(each.volume);
        QD_CO_TRY(root);
        QD_CO_TRY_ASSIGN(version, co_await inWorker(fileWorkers(), readVersion, *root, each.path));
        found.items += *version;
    }
    co_return found;
}

/// The upgrade needs a copy of the volume, and the new data beside it.
Task<> NodeDatabases::checkRoom(api::UpgradedVolume request)
{
    QD_CO_TRY_ASSIGN(directory, directoryOfVolume(request.volume));
    const QString &state = m_context.agent.workloads.stateDirectory;
    QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(state, request.volume, volumes::newCopyId()));
    QD_CO_TRY_ASSIGN(bytes, co_await trash::diskUsage(*directory));
    auto reserving = control::reserveRoom(paths->staging, 2 * *bytes, control::RoomUse::Volume);
    QD_CO_TRY(co_await reserving);
    co_return {};
}

Task<> NodeDatabases::install(api::UpgradedVolume request)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY(directoryOfVolume(request.volume));
    QD_CO_TRY_ASSIGN(scratch, directoryOfVolume(request.scratch));
    const QString &state = m_context.agent.workloads.stateDirectory;
    QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(state, request.volume, request.copy));
    co_return co_await inWorker(fileWorkers(), installUpgraded, *scratch, *paths);
}

/// code::conflict if it should be repeated.
Task<> NodeDatabases::merge(api::PartialCopy request)
{
    const QString node = m_context.kubernetes.nodeName;
    QD_CO_TRY(require(request.directories.size() <= kMaxDataDirectories, "Too many directories"));
    QD_CO_TRY(require(
        !os::findProgram("rsync").isEmpty(), node + " has no rsync; run apt install rsync there"));
    if (request.copy.isEmpty())
        co_return {};

    // An earlier leader's call must not still be writing to the copy when that is switched to.
    if (m_merging->contains(request.volume))
        co_return fail(code::conflict, node + " is still copying the files of " + request.volume);
    m_merging->insert(request.volume);
    const auto finish =
        qScopeGuard([all = m_merging, name = request.volume] { all->remove(name); });

    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(volume, volumes::findVolume(m_context.kubernetes.state(), request.volume));
    const auto place = kube::kinds::VolumePlace::of((*volume)->json);
    QD_CO_TRY(require(place.current.node == node, request.volume + " is no longer on " + node));
    if (place.holder.isEmpty() || place.current.id == request.copy)
        co_return fail(code::conflict, "The restore has ended or advanced");

    const QDeadlineTimer deadline(kMaxPodStopWait);
    while (m_context.pods && m_context.pods->usesClaim(kube::kinds::claimKeyOf(**volume))) {
        QD_CO_TRY(require(!deadline.hasExpired(), "A pod on " + node + " has not stopped"));
        co_await sleepFor(kPodStopPoll);
    }

    const QString &state = m_context.agent.workloads.stateDirectory;
    QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(state, request.volume, request.copy));
    const QString present = volumes::directoryOf(state, **volume);
    QD_CO_TRY_ASSIGN(needed, co_await usageWithout(present, request.directories));
    QD_CO_TRY_ASSIGN(held, co_await usageWithout(paths->data, request.directories));
    auto reserving = control::reserveRoom(
        paths->data, std::max<qint64>(*needed - *held, 0), control::RoomUse::Volume);
    QD_CO_TRY_ASSIGN(room, co_await reserving);
    QD_CO_TRY(co_await volumes::mirrorDirectory(present, paths->data, request.directories));
    co_return co_await inWorker(fileWorkers(), syncFileSystem, paths->data);
}

} // namespace qd::deployments
