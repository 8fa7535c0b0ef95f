// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/container_files.h"

#include "agent/containers/native/app_armor.h"
#include "agent/containers/native/blocking.h"
#include "agent/containers/native/monitor/id_mapping.h"
#include "agent/containers/native/root_directory.h"
#include "agent/containers/service/limit_support.h"
#include "agent/host/trash/item_files.h"
#include "shared/base/user_namespace.h"
#include "shared/os/bundle.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QJsonDocument>
#include <QStandardPaths>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace qd::nativeruntime {
namespace {

QString recordPath(const Layout &layout, const QString &id, bool isCommitted)
{
    return layout.data(id) + (isCommitted ? "/record.json" : "/record.uncommitted");
}

QString stoppedMarkerPath(const Layout &layout, const QString &id)
{
    return layout.data(id) + "/stopped";
}

Result<void> renameFile(const QString &from, const QString &to)
{
    if (rename(QFile::encodeName(from).constData(), QFile::encodeName(to).constData()) != 0)
        return systemError(u"Cannot rename", from);
    return {};
}

bool hasLayers(const Record &record)
{
    return record.imageRoot.endsWith(u"/layers");
}

/// An overlay's root has the owner and mode of its upper directory.
Result<void> createUpperDirectory(const QString &path, const Record &record)
{
    const auto shift =
        uid_t(record.pod.value_or(PodMember()).access.users.value_or(UserNamespace()).firstId);
    struct stat root {};
    if (stat(QFile::encodeName(record.imageRoot).constData(), &root) != 0)
        return systemError(u"Cannot open the image at", record.imageRoot);
    auto done = makeDirectory(path, root.st_mode & ALLPERMS);
    if (done &&
        chown(QFile::encodeName(path).constData(), root.st_uid + shift, root.st_gid + shift) != 0)
        return systemError(u"Cannot set the owner of", path);
    return done;
}

/// A new volume starts as a copy of the image's directory, as in Docker.
Result<void> createVolume(
    const QString &path, const RootDirectory &image, const Mount &mount, const QString &scratch)
{
    if (QFileInfo::exists(path))
        return {};
    const auto source = image.openDirectory(mount.target);
    if (!source && source.error().code == code::notFound)
        return makeDirectory(path, 0755);
    QD_TRY(source);
    const Program copy{
        {QStringLiteral("cp"), QStringLiteral("-aT"), QStringLiteral("."), scratch},
        {},
        {},
        source->get()};
    const auto done =
        runProgram(copy)
            .and_then([&](const auto &) { return makeDirectory(QFileInfo(path).path()); })
            .and_then([&] { return renameFile(scratch, path); });
    const auto removed = removeTree(scratch);
    // Another container may have created the volume meanwhile.
    return QFileInfo::exists(path) ? removed : done;
}

/// The mounts with a path as each source.
Result<QList<Mount>>
prepareMounts(const Layout &layout, const Record &record, const RootDirectory &image)
{
    QList<Mount> mounts = record.launch.mounts;
    for (const Mount &mount : std::as_const(mounts)) {
        // Unlike stat() and access(), this does not wait for the server of a network mount.
        if (mount.source.startsWith(u'/') && !openFile(mount.source, O_PATH).isValid())
            return fail(
                code::notFound,
                QStringLiteral("The volume's path %1 does not exist on this node; create it first.")
                    .arg(mount.source));
    }
    const QString data = layout.data(record.id);
    for (qsizetype i = 0; i < mounts.size(); ++i) {
        Mount &mount = mounts[i];
        if (mount.source.startsWith(u'/'))
            continue;
        if (mount.source.isEmpty())
            trash::prepareArea(layout.stateDirectory, trash::kContainerTrash);
        mount.source =
            mount.source.isEmpty() ? layout.ownVolume(record.id, i) : layout.volume(mount.source);
        const auto created = createVolume(mount.source, image, mount, data + "/new-volume");
        if (!created)
            return fail(created.error().during(
                QStringLiteral("Cannot create the volume for %1").arg(mount.target)));
    }
    return mounts;
}

/// The monitor of such a container keeps the node's mounts shared. A private bundle keeps the
/// container's root, and the volumes in it, from appearing on the node.
Result<void> prepareMountSharing(const QString &bundle)
{
    const QByteArray path = QFile::encodeName(bundle);
    QD_TRY(makeDirectory(bundle));
    if (mount(path.constData(), path.constData(), nullptr, MS_BIND, nullptr) != 0 ||
        mount(nullptr, path.constData(), nullptr, MS_PRIVATE, nullptr) != 0)
        return systemError(u"Cannot mount", bundle);
    return writeFile(bundle + QLatin1String(monitor::kSharesMountsMarker), {});
}

/// Asks the monitor for ID-mapped mounts, and makes those the sources of the container's.
Result<void> prepareIdMapping(const QString &bundle, Launch &launch, SandboxAccess &sandbox)
{
    if (!sandbox.users)
        return {};
    if (std::ranges::any_of(launch.mounts, &Mount::sharesMounts))
        return fail(code::unsupported, "A Bidirectional mount needs hostUsers: true");
    const QString mapped = monitor::kMappedDirectory;
    QD_TRY(makeDirectory(mapped + "rootfs")); // `runc exec` starts there, outside the monitor
    QD_TRY(makeDirectory(QDir::cleanPath(bundle + monitor::kSourceLinks)));
    const QString link = bundle + monitor::kUsersLink;
    const auto root = uid_t(sandbox.users->firstId);
    if (!QFile::link(sandbox.users->path, link) ||
        lchown(QFile::encodeName(link).constData(), root, root) != 0)
        return systemError(u"Cannot create", link);
    for (Mount &file : sandbox.files)
        file.readOnly = launch.readOnlyRoot;
    int count = 0;
    for (QList<Mount> *mounts : {&launch.mounts, &sandbox.files}) {
        for (Mount &mount : *mounts) {
            const QString name = (mount.readOnly ? "r" : "w") + QString::number(count++);
            if (!QFile::link(mount.source, bundle + monitor::kSourceLinks + name))
                return systemError(u"Cannot create a link to", mount.source);
            mount.source = mapped + name;
        }
    }
    return {};
}

Result<void> makeFifo(const QString &path)
{
    if (mkfifo(QFile::encodeName(path).constData(), 0600) != 0)
        return systemError(u"Cannot create", path);
    return {};
}

/// The node's devices, as entries of the OCI configuration.
QJsonArray nodeDevices(const QString &directory)
{
    static const QStringList ownedByContainer =
        QStringLiteral("/dev/console /dev/mqueue /dev/ptmx /dev/pts /dev/shm").split(u' ');
    QJsonArray devices;
    const auto filter = QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot;
    for (const QString &name : QDir(directory).entryList(filter)) {
        const QString path = directory + u'/' + name;
        struct stat about {};
        if (ownedByContainer.contains(path) ||
            lstat(QFile::encodeName(path).constData(), &about) != 0)
            continue;
        if (S_ISDIR(about.st_mode)) {
            for (const auto &device : nodeDevices(path))
                devices.append(device);
        } else if (S_ISCHR(about.st_mode) || S_ISBLK(about.st_mode)) {
            devices.append(QJsonObject{
                {"path", path},
                {"type", S_ISCHR(about.st_mode) ? "c" : "b"},
                {"major", qint64(major(about.st_rdev))},
                {"minor", qint64(minor(about.st_rdev))},
                {"fileMode", qint64(about.st_mode & ACCESSPERMS)},
                {"uid", qint64(about.st_uid)},
                {"gid", qint64(about.st_gid)}});
        }
    }
    return devices;
}

} // namespace

Result<void> createData(const Layout &layout, const Record &record)
{
    const QString data = layout.data(record.id);
    const auto linkImage = [&]() -> Result<void> {
        const QByteArray link =
            QFile::encodeName(data + (hasLayers(record) ? "/layers" : "/lower"));
        if (symlink(QFile::encodeName(record.imageRoot).constData(), link.constData()) != 0)
            return systemError(u"Cannot create a link in", data);
        return {};
    };
    const QByteArray json = encodeRecord(record);
    if (json.size() > kMaxRecordBytes)
        return fail(
            sizeLimitError(kMaxRecordBytes).during(QStringLiteral("Invalid configuration")));
    return makeDirectory(data)
        .and_then([&] { return writeFile(recordPath(layout, record.id, false), json); })
        .and_then([&] { return createUpperDirectory(data + "/upper", record); })
        .and_then([&] { return makeDirectory(data + "/work"); })
        .and_then(linkImage);
}

Result<void> commitData(const Layout &layout, const QString &id)
{
    return renameFile(recordPath(layout, id, false), recordPath(layout, id, true));
}

Result<void> uncommitData(const Layout &layout, const QString &id)
{
    if (!QFileInfo::exists(recordPath(layout, id, true)))
        return {};
    return renameFile(recordPath(layout, id, true), recordPath(layout, id, false));
}

Result<void> setStoppedByRequest(const Layout &layout, const QString &id, bool isStopped)
{
    if (isStopped)
        return writeFile(stoppedMarkerPath(layout, id), {});
    QFile::remove(stoppedMarkerPath(layout, id));
    return {};
}

bool isStoppedByRequest(const Layout &layout, const QString &id)
{
    return QFileInfo::exists(stoppedMarkerPath(layout, id));
}

Result<void> createBundle(const Layout &layout, const Record &record, SandboxAccess sandbox)
{
    const auto image = hasLayers(record) ? RootDirectory::openLayers(record.imageRoot)
                                         : RootDirectory::open(record.imageRoot);
    QD_TRY(image);
    QD_TRY_ASSIGN(user, image->lookUpUser(record.launch.process.user));
    QD_TRY_ASSIGN(mounts, prepareMounts(layout, record, *image));
    Launch launch = record.launch;
    launch.mounts = *mounts;
    containers::dropUnenforceable(launch.limits); // the kubelet and container.run warn
    QD_TRY(prepareIdMapping(layout.bundle(record.id), launch, sandbox));
    QD_TRY_ASSIGN(profile, prepareAppArmor(launch));
    const QByteArray config = ociText(ociConfig(
        launch, *user, sandbox, QLatin1String(monitor::kCgroupPrefix) + record.id,
        {launch.limits.memoryBytes > 0 && containers::canLimitSwap(),
         launch.privileged ? nodeDevices(QStringLiteral("/dev")) : QJsonArray(),
         sandbox.users ? quint32(kMappedIds) : mappedGroupCount(), *profile,
         int(sysconf(_SC_NPROCESSORS_CONF))}));
    const QString bundle = layout.bundle(record.id) + u'/';
    if (std::ranges::any_of(launch.mounts, &Mount::sharesMounts))
        QD_TRY(prepareMountSharing(bundle));
    return makeDirectory(bundle + "rootfs")
        .and_then([&] { return makeFifo(bundle + QLatin1String(monitor::kEventsFifo)); })
        .and_then([&] { return makeFifo(bundle + QLatin1String(monitor::kControlFifo)); })
        .and_then([&] {
            return launch.input ? makeFifo(bundle + QLatin1String(monitor::kInputFifo))
                                : Result<void>();
        })
        .and_then([&] { return writeFile(bundle + "config.json", config); });
}

Result<void> removeBundle(const Layout &layout, const QString &id)
{
    if (QFileInfo::exists(layout.runcState() + u'/' + id)) {
        const auto deleted = findRunc().and_then([&](const QString &runc) {
            return runProgram(
                {{runc, QStringLiteral("--root"), layout.runcState(), QStringLiteral("delete"),
                  QStringLiteral("--force"), id}});
        });
        QD_TRY(deleted);
    }
    const QByteArray bundle = QFile::encodeName(layout.bundle(id));
    while (umount2(bundle.constData(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
    }
    return removeTree(layout.bundle(id));
}

std::optional<monitor::Status> readStatus(const QString &directory)
{
    return monitor::parseStatus(
        monitor::readSmallFile(directory.toStdString() + '/' + monitor::kStatusFile));
}

StoredContainers loadContainers(const Layout &layout)
{
    StoredContainers out;
    out.hasRebooted = !QFileInfo::exists(layout.bundles());
    if (const auto marked = makeDirectory(layout.bundles()); !marked)
        out.errors.append(marked.error());
    const QStringList ids = QDir(layout.containers()).entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const QString &id : ids) {
        if (!isContainerId(id))
            continue;
        const bool isCommitted = QFileInfo::exists(recordPath(layout, id, true));
        const QString path = recordPath(layout, id, isCommitted);
        const auto json = readFileBytes(path, kMaxRecordBytes);
        auto record = json.and_then(decodeRecord);
        if (record && record->id != id)
            record = fail(code::corrupt, QStringLiteral("It describes another container"));
        if (record) {
            out.containers.append({*record, isCommitted});
        } else if (isCommitted && json != QByteArray()) {
            out.errors.append(record.error().during(QStringLiteral("Cannot load %1").arg(path)));
        } else { // an empty record was created just before a power failure
            Record remains;
            remains.id = remains.name = id;
            out.containers.append({remains, false});
        }
    }
    return out;
}

Result<QString> findRunc()
{
    if (os::isPortable())
        return os::bundlePath("tools/runc");
    static const QStringList directories =
        QStringLiteral("/usr/local/sbin /usr/local/bin /usr/sbin /usr/bin").split(u' ');
    const QString runc = QStandardPaths::findExecutable(QStringLiteral("runc"), directories);
    if (runc.isEmpty())
        return fail(
            code::unsupported,
            QStringLiteral("runc is missing on this node; install the package runc."));
    return runc;
}

} // namespace qd::nativeruntime
