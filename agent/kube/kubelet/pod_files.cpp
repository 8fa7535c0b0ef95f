// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/pod_files.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/network_sandbox.h"
#include "agent/containers/native/root_directory.h"
#include "agent/containers/service/syntax.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/kubelet/engine/csi_plan.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"
#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include "shared/os/remove_tree.h"
#include "shared/os/text_file.h"

#include <QCryptographicHash>
#include <QDir>
#include <QScopeGuard>
#include <QSysInfo>
#include <linux/magic.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <thread>

namespace qd::kube::kubelet {
namespace {

constexpr qsizetype kMaxUidLength = 64;
constexpr qint64 kSharedMemoryBytes = 64 << 20;
/// Above the ranges of useradd, LXD and systemd-nspawn. 4,096 pods fit below 2^31.
constexpr qint64 kFirstPodId = 0x7000'0000;
constexpr const char *kFirstIdFile = "/first-id";

QByteArray nativePath(const QString &path)
{
    return QFile::encodeName(path);
}

bool isInMemory(const QJsonObject &volume)
{
    return stringAt(volume, "emptyDir.medium") == u"Memory";
}

bool isMountedLater(const QJsonObject &volume)
{
    return volume.contains(u"persistentVolumeClaim") || volume.contains(u"nfs") ||
           volume.contains(u"ephemeral") || volume.contains(u"csi");
}

QString volumePath(const PodPaths &paths, const QJsonObject &volume)
{
    if (volume.contains(u"hostPath"))
        return stringAt(volume, "hostPath.path");
    return (isProjected(volume) || isInMemory(volume) || isMountedLater(volume) ? paths.run
                                                                                : paths.state) +
           "/volumes/" + stringAt(volume, "name");
}

/// `bytes` is 0 for the kernel's default size.
Result<void>
mountMemory(const QString &path, const char *mode, qint64 bytes = 0, unsigned long flags = 0)
{
    const QByteArray options =
        QByteArray("mode=") + mode + (bytes > 0 ? ",size=" + QByteArray::number(bytes) : "");
    auto done = makeDirectory(path);
    if (done && mount(
                    "tmpfs", nativePath(path).constData(), "tmpfs", MS_NOSUID | MS_NODEV | flags,
                    options.constData()) != 0)
        return systemError(u"Cannot mount a tmpfs on", path);
    return done;
}

/// Private, so that unmounting it can never unmount anything of the source.
Result<void> bindMount(const QByteArray &source, const QString &target)
{
    const QByteArray path = nativePath(target);
    if (mount(source.constData(), path.constData(), nullptr, MS_BIND, nullptr) != 0 ||
        mount(nullptr, path.constData(), nullptr, MS_PRIVATE, nullptr) != 0)
        return systemError(u"Cannot mount", target);
    return {};
}

/// Binds a volume with the mounts below it. The copy is made private before it is attached, so not
/// even after a crash can unmounting it propagate to the source.
Result<void> bindVolume(const QByteArray &source, const QString &target)
{
    // A copy of the pods' own mounts would keep their directories from being removed.
    const QString root = QFileInfo(QFile::decodeName(source)).canonicalFilePath();
    if (root == u"/" || QFileInfo(target).canonicalFilePath().startsWith(root + u'/'))
        return bindMount(source, target);
    const FileDescriptor tree(open_tree(
        AT_FDCWD, source.constData(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
    mount_attr attributes{};
    attributes.propagation = MS_PRIVATE;
    const QByteArray path = nativePath(target);
    if (tree.isValid() &&
        mount_setattr(
            tree.get(), "", AT_EMPTY_PATH | AT_RECURSIVE, &attributes, sizeof attributes) == 0 &&
        move_mount(tree.get(), "", AT_FDCWD, path.constData(), MOVE_MOUNT_F_EMPTY_PATH) == 0)
        return {};
    if (errno ==
        ENOSYS) // before Linux 5.12, which could not make the mounts below read-only either
        return bindMount(source, target);
    return systemError(u"Cannot mount", target);
}

void unmountAll(const QString &path)
{
    while (umount2(nativePath(path).constData(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0) {
    }
}

/// Removes what Bidirectional mounts have left, so that deleting the directory cannot enter it.
Result<void> unmountBelow(const QString &directory)
{
    constexpr int kMaxMounts = 1024;
    const QByteArray root = nativePath(QFileInfo(directory).canonicalFilePath());
    for (int count = 0; !root.isEmpty(); ++count) {
        const QList<os::Mount> table = os::readMounts();
        QByteArray outermost;
        for (const os::Mount &each : table) {
            if (each.point.startsWith(root + '/') &&
                (outermost.isEmpty() || each.point < outermost))
                outermost = each.point;
        }
        if (outermost.isEmpty() && !table.isEmpty())
            break;
        // Private first, or the source of a recursive bind would lose its mounts too.
        if (count == kMaxMounts ||
            mount(nullptr, outermost.constData(), nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
            umount2(outermost.constData(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0)
            return systemError(u"Cannot unmount the file systems in", directory);
    }
    return {};
}

/// Unless a CSI driver's mounts reach the node, pods would write to the bare mount points.
/// A Compose service gets the same error as from Docker.
Result<void> checkPropagation(const QJsonObject &pod, const QString &source)
{
    struct statx about {};
    if ((!source.startsWith(csi::kKubeletDirectory) && composepod::serviceOf(pod).isEmpty()) ||
        statx(AT_FDCWD, nativePath(source).constData(), 0, STATX_MNT_ID, &about) != 0 ||
        (about.stx_mask & STATX_MNT_ID) == 0)
        return {};
    for (const os::Mount &each : os::readMounts()) {
        if (each.id == about.stx_mnt_id && !each.isShared)
            return fail(
                code::unsupported,
                source + " is not on a shared mount; run mount --make-rshared /");
    }
    return {};
}

Result<void> createIpcNamespace(const QString &path)
{
    auto done = nativeruntime::writeFile(path, {});
    const auto enter = [&] {
        done = unshare(CLONE_NEWIPC) == 0 ? bindMount("/proc/thread-self/ns/ipc", path)
                                          : systemError(u"Cannot create the IPC namespace", path);
    };
    if (done)
        std::thread(enter).join();
    return done;
}

/// The pods' own files are the only record, so a crash can neither leak nor forget a range.
Result<qint64> reserveIds(const PodPaths &paths)
{
    static QMutex mutex;
    const QMutexLocker locked(&mutex);
    QSet<qint64> taken;
    const QDir pods = QFileInfo(paths.run).dir();
    for (const QString &uid : pods.entryList(QDir::Dirs | QDir::NoDotAndDotDot))
        taken << readOrEmpty(pods.filePath(uid) + kFirstIdFile).toLongLong();
    qint64 first = kFirstPodId;
    while (taken.contains(first))
        first += nativeruntime::kMappedIds;
    QD_TRY(nativeruntime::writeFile(paths.run + kFirstIdFile, QByteArray::number(first)));
    return first;
}

/// With the IPC and network namespaces that it must own. No volume stores its IDs on the node, so
/// the pod's next sandbox may get others.
Result<void> createUserNamespace(const PodPaths &paths)
{
    QD_TRY_ASSIGN(first, reserveIds(paths));
    // A process with threads cannot enter a user namespace, so a child holds it until it is bound.
    constexpr long kFlags = CLONE_NEWUSER | CLONE_NEWIPC | CLONE_NEWNET | CLONE_FILES | SIGCHLD;
    const pid_t parent = getpid();
    const auto child = pid_t(syscall(SYS_clone, kFlags, nullptr, nullptr, nullptr, nullptr));
    if (child < 0)
        return errnoFailure("hostUsers: false needs user namespaces (user.max_user_namespaces)");
    if (child == 0) {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent)
            pause();
        _exit(0);
    }
    const auto reap = qScopeGuard([child] {
        kill(child, SIGKILL);
        monitor::waitForExit(child);
    });
    const QString process = "/proc/" + QString::number(child);
    const QByteArray map = QString("0 %1 %2").arg(*first).arg(nativeruntime::kMappedIds).toLatin1();
    if (!writeKernelFile(process + "/uid_map", map) || !writeKernelFile(process + "/gid_map", map))
        return errnoFailure("hostUsers: false needs a node outside an unprivileged container");
    for (const QString &path :
         {paths.userNamespace(), paths.ipcNamespace(), paths.netNamespace()}) {
        const QByteArray source = QFile::encodeName(process + "/ns/" + QFileInfo(path).fileName());
        QD_TRY(nativeruntime::writeFile(path, {}));
        QD_TRY(bindMount(source, path));
    }
    return {};
}

/// With an fsGroup, that group owns the file and also gets `groupMode`.
Result<void> setAccess(
    const QString &path, mode_t mode, mode_t groupMode, const QJsonObject &pod, qint64 owner = -1)
{
    const qint64 group = integerAt(pod, "spec.securityContext.fsGroup", -1);
    const QByteArray name = nativePath(path);
    if (chown(name.constData(), uid_t(owner), gid_t(group)) != 0 ||
        chmod(name.constData(), group < 0 ? mode : mode | groupMode) != 0)
        return systemError(u"Cannot set the permissions of", path);
    return {};
}

Result<void> prepareHostPath(const QString &path, const QString &type)
{
    static const QMap<QString, std::pair<mode_t, const char *>> kinds{
        {"Directory", {S_IFDIR, "directory"}},
        {"File", {S_IFREG, "file"}},
        {"Socket", {S_IFSOCK, "socket file"}},
        {"CharDevice", {S_IFCHR, "character device"}},
        {"BlockDevice", {S_IFBLK, "block device"}}};
    QD_TRY(containers::parsePath(path, "hostPath"));
    const QByteArray name = nativePath(path);
    if (type == u"FileOrCreate" && !QFileInfo::exists(path))
        openFile(path, O_WRONLY | O_CREAT | O_EXCL, 0644).reset();
    else if (
        (type.isEmpty() || type == u"DirectoryOrCreate") && !QFileInfo::exists(path) &&
        !QDir().mkpath(path))
        return systemError(u"Cannot create", path);
    const auto kind = kinds.constFind(QString(type).remove(QStringLiteral("OrCreate")));
    struct stat about {};
    if (kind != kinds.constEnd() &&
        (stat(name.constData(), &about) != 0 || (about.st_mode & S_IFMT) != kind->first))
        return fail(
            code::badInput, QStringLiteral("hostPath type check failed: %1 is not a %2")
                                .arg(path, QLatin1String(kind->second)));
    return {};
}

/// With the options of a Compose service's `tmpfs`.
Result<void>
createMemoryVolume(const QString &path, const QJsonObject &pod, const QJsonObject &volume)
{
    const QJsonObject options =
        objectAt(composepod::optionsOf(pod), "tmpfs").value(stringAt(volume, "name")).toObject();
    const qint64 bytes = unitsOf(valueAt(volume, "emptyDir.sizeLimit"));
    QD_TRY(mountMemory(path, "0777", bytes, boolAt(options, "noexec") ? MS_NOEXEC : 0));
    if (chown(nativePath(path).constData(), uid_t(-1), gid_t(integerAt(options, "gid", -1))) != 0)
        return systemError(u"Cannot set the group of", path);
    const auto mode =
        mode_t(integerAt(options, "mode", options.isEmpty() ? 0777 : 01777) & ALLPERMS);
    return setAccess(path, mode, S_ISGID, pod, integerAt(options, "uid", -1));
}

Result<void>
createPodVolume(const PodPaths &paths, const QJsonObject &pod, const QJsonObject &volume)
{
    const QString path = volumePath(paths, volume);
    if (!isDnsLabel(stringAt(volume, "name")))
        return fail(code::badInput, "invalid name");
    if (volume.contains(u"hostPath") &&
        stringAt(volume, "name").startsWith(composepod::kDeviceVolumePrefix))
        return {}; // a directory must not take the place of an unplugged device
    if (stringsAt(composepod::optionsOf(pod), composepod::kExistingPaths)
            .contains(stringAt(volume, "name")) &&
        volume.contains(u"hostPath") && !QFileInfo::exists(path))
        return fail(code::notFound, path + " does not exist, and create_host_path is false");
    if (volume.contains(u"hostPath"))
        return prepareHostPath(path, stringAt(volume, "hostPath.type"));
    if (isMountedLater(volume))
        return makeDirectory(path);
    if (!isProjected(volume) && !volume.contains(u"emptyDir") && volume.size() > 1)
        return fail(code::unsupported, "this type of volume is not supported");
    if (QFileInfo::exists(path))
        return {};
    if (isInMemory(volume))
        return createMemoryVolume(path, pod, volume);
    return makeDirectory(path).and_then([&] { return setAccess(path, 0777, S_ISGID, pod); });
}

/// Identifies the contents, so that an unchanged volume is left alone.
QString versionName(const ProjectedFiles &files)
{
    QCryptographicHash hash(QCryptographicHash::Sha256);
    for (auto file = files.begin(); file != files.end(); ++file) {
        if (file->isDirectory)
            continue;
        hash.addData(
            file.key().toUtf8() + '\0' + QByteArray::number(file->mode) + ' ' +
            QByteArray::number(file->content.size()) + ' ');
        hash.addData(file->content);
    }
    return ".." + QString::fromLatin1(hash.result().left(16).toHex());
}

Result<void>
writeVersion(const QString &directory, const ProjectedFiles &files, const QJsonObject &pod)
{
    auto done = makeDirectory(directory, 0755);
    for (auto file = files.begin(); done && file != files.end(); ++file) {
        if (file->isDirectory)
            continue;
        QString path = directory;
        for (const QString &name : file.key().split(u'/')) {
            done = done.and_then([&] { return makeDirectory(path, 0755); });
            path += u'/' + name;
        }
        const FileDescriptor out = openFile(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);
        if (done && (!out.isValid() || !writeAll(out.get(), file->content)))
            return systemError(u"Cannot write", path);
        done = done.and_then([&] {
            return setAccess(
                path, mode_t(file->mode) & ACCESSPERMS, S_IRUSR | S_IRGRP, pod, file->owner);
        });
    }
    return done;
}

/// Also creates the empty directories.
Result<void> applyFileAccess(const QString &directory, const ProjectedFiles &files)
{
    QD_TRY_ASSIGN(root, nativeruntime::RootDirectory::open(directory));
    for (auto file = files.begin(); file != files.end(); ++file) {
        const std::optional<FileAccess> &access = file->access;
        if (!access)
            continue;
        QD_TRY_ASSIGN(opened, root->openOrCreate(file.key()));
        const QByteArray name = "/proc/self/fd/" + QByteArray::number(opened->get());
        if (chown(name.constData(), access->user, access->group) != 0 ||
            chmod(name.constData(), mode_t(access->mode) & ACCESSPERMS) != 0)
            return systemError(u"Cannot set the permissions of", file.key());
    }
    return {};
}

/// Whether a Compose service has mounted a part of this version. Its pod serves from it until the
/// next one is ready, and again after a rollback.
bool isVersionMounted(const QJsonObject &pod, const QString &version)
{
    if (composepod::serviceOf(pod).isEmpty())
        return false;
    const QByteArray source = '/' + version.toUtf8() + '/';
    const QByteArray target = stringAt(pod, "metadata.uid").toUtf8() + "/subpaths/";
    return std::ranges::any_of(os::readMounts(), [&](const os::Mount &each) {
        return each.root.contains(source) && each.point.contains(target) &&
               !each.root.endsWith("//deleted");
    });
}

/// The layout of Kubernetes, on which programs that watch their configuration rely: each name is a
/// link into "..data", which is a link to the current version.
Result<void>
writeProjection(const QString &root, const ProjectedFiles &files, const QJsonObject &pod)
{
    const auto at = [&root](const QString &name) { return nativePath(root + u'/' + name); };
    const QString version = versionName(files);
    if (QFileInfo(QFileInfo(root + "/..data").symLinkTarget()).fileName() != version) {
        if (!QFileInfo::exists(root + u'/' + version) || !isVersionMounted(pod, version))
            QD_TRY(writeVersion(root + u'/' + version, files, pod));
        unlink(at("..data_tmp").constData());
        if (symlink(nativePath(version).constData(), at("..data_tmp").constData()) != 0 ||
            rename(at("..data_tmp").constData(), at("..data").constData()) != 0)
            return systemError(u"Cannot update", root);
    }
    QD_TRY(applyFileAccess(root + u'/' + version, files));
    QSet<QString> wanted{version, "..data"};
    for (auto file = files.begin(); file != files.end(); ++file) {
        const QString name = file.key().section(u'/', 0, 0);
        wanted.insert(name);
        if (symlink(nativePath("..data/" + name).constData(), at(name).constData()) != 0 &&
            errno != EEXIST)
            return systemError(u"Cannot update", root);
    }
    // Other directories are the mount points of nested volumes.
    for (const QFileInfo &entry : QDir(root).entryInfoList(
             QDir::AllEntries | QDir::System | QDir::Hidden | QDir::NoDotAndDotDot)) {
        if (wanted.contains(entry.fileName()))
            continue;
        if (entry.isSymLink())
            unlink(at(entry.fileName()).constData());
        else if (entry.fileName().startsWith(u"..") && !isVersionMounted(pod, entry.fileName()))
            ignore(removeTree(entry.filePath()));
    }
    return {};
}

/// Binds the file that was resolved inside the volume, so a container cannot redirect the path.
Result<void> bindSubPath(const QString &volume, const QString &subPath, const QString &target)
{
    const auto file = nativeruntime::RootDirectory::open(volume).and_then(
        [&](const auto &root) { return root.openOrCreate(subPath); });
    QD_TRY(file);
    struct stat about {};
    fstat(file->get(), &about);
    unmountAll(target);
    ::remove(nativePath(target).constData());
    return makeDirectory(QFileInfo(target).path())
        .and_then([&] {
            return S_ISDIR(about.st_mode) ? makeDirectory(target)
                                          : nativeruntime::writeFile(target, {});
        })
        .and_then(
            [&] { return bindVolume("/proc/self/fd/" + QByteArray::number(file->get()), target); });
}

/// runc cannot create a mount point in a projected volume, because that is mounted read-only.
/// The same holds for a directory that a Compose service mounts with :ro.
Result<void> createNestedMountPoints(
    const PodPaths &paths, const QJsonObject &pod, const VolumeMount &outer,
    const QList<nativeruntime::Mount> &mounts)
{
    const bool isProjectDirectory = outer.readOnly && outer.subPath.startsWith(u"project") &&
                                    !composepod::serviceOf(pod).isEmpty();
    if (!isProjected(outer.volume) && !isProjectDirectory)
        return {};
    for (const nativeruntime::Mount &inner : mounts) {
        if (!inner.target.startsWith(outer.target + u'/') || QFileInfo(inner.source).isFile())
            continue;
        const auto created =
            nativeruntime::RootDirectory::open(volumePath(paths, outer.volume))
                .and_then([&](const auto &root) {
                    return root.openOrCreate(outer.subPath + inner.target.mid(outer.target.size()));
                });
        QD_TRY(created);
    }
    return {};
}

} // namespace

bool isPodUid(const QString &text)
{
    return !text.isEmpty() && text.size() <= kMaxUidLength &&
           std::ranges::all_of(text, [](QChar c) {
               return c == u'-' || (c.unicode() < 128 && c.isLetterOrNumber());
           });
}

Error volumeError(const Error &cause, const QString &volume)
{
    return cause.during(QStringLiteral("MountVolume.SetUp failed for volume \"%1\" ").arg(volume));
}

Result<void> savePod(const PodPaths &paths, const QJsonObject &pod)
{
    return makeDirectory(paths.state).and_then([&] {
        return nativeruntime::writeFile(
            paths.state + "/pod.json",
            toCompactJson({{"version", kStoredPodVersion}, {"pod", pod}}));
    });
}

Result<QJsonObject> loadPod(const PodPaths &paths)
{
    const auto stored =
        readFileBytes(paths.state + "/pod.json", 2 * kMaxObjectBytes).and_then(parseJsonObject);
    QD_TRY(stored);
    if (integerAt(*stored, "version") != kStoredPodVersion)
        return fail(
            code::unsupported, QStringLiteral("It has format %1, and this agent reads %2")
                                   .arg(integerAt(*stored, "version"))
                                   .arg(kStoredPodVersion));
    if (stringAt(*stored, "pod.metadata.uid") != QFileInfo(paths.state).fileName())
        return fail(code::corrupt, "It describes another pod");
    return objectAt(*stored, "pod");
}

Result<void>
createVolumes(const PodPaths &paths, const QJsonObject &pod, const Projections &projections)
{
    auto done = makeDirectory(paths.state).and_then([&] { return mountMemory(paths.run, "0700"); });
    if (done && !boolAt(pod, "spec.hostIPC")) {
        const bool isShared = boolAt(pod, "spec.hostUsers", true);
        QD_TRY(isShared ? createIpcNamespace(paths.ipcNamespace()) : createUserNamespace(paths));
        done = mountMemory(paths.run + "/shm", "1777", kSharedMemoryBytes);
    }
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (const auto created = done ? createPodVolume(paths, pod, volume) : Result<void>();
            !created)
            return fail(volumeError(created.error(), stringAt(volume, "name")));
    }
    return done.and_then([&] { return writeProjections(paths, pod, projections); });
}

Result<void>
mountClaims(const PodPaths &paths, const QJsonObject &pod, const ClaimedVolumes &claims)
{
    const auto mountOne = [&](const QString &name, const ClaimedVolume &claim) -> Result<void> {
        if (claim.nfs || claim.isCsi)
            return {};
        if (claim.isNew && !QFileInfo::exists(claim.path)) {
            QD_TRY(makeDirectory(QFileInfo(claim.path).path(), 0700));
            QD_TRY(makeDirectory(claim.path));
            QD_TRY(setAccess(claim.path, 0777, S_ISGID, pod));
        }
        QD_TRY(prepareHostPath(claim.path, claim.type));
        return bindVolume(nativePath(claim.path), paths.run + "/volumes/" + name);
    };
    for (auto claim = claims.begin(); claim != claims.end(); ++claim) {
        if (const auto mounted = mountOne(claim.key(), *claim); !mounted)
            return fail(volumeError(mounted.error(), claim.key()));
    }
    return {};
}

Result<void>
writeProjections(const PodPaths &paths, const QJsonObject &pod, const Projections &projections)
{
    for (auto volume = projections.begin(); volume != projections.end(); ++volume) {
        if (const auto written =
                writeProjection(paths.run + "/volumes/" + volume.key(), *volume, pod);
            !written)
            return fail(volumeError(written.error(), volume.key()));
    }
    return {};
}

Result<void> removeVolumes(const PodPaths &paths, bool keepsData)
{
    unmountAll(paths.run);
    // Not recursive: after a failed unmount, it would enter the node's directories.
    if (rmdir(nativePath(paths.run).constData()) != 0 && errno != ENOENT)
        return systemError(u"Cannot remove", paths.run);
    QD_TRY(unmountBelow(paths.state + "/volumes"));
    return keepsData ? Result<void>() : removeTree(paths.state + "/volumes");
}

Result<QList<nativeruntime::Mount>> prepareRunMounts(
    const PodPaths &paths, const QJsonObject &pod, const QJsonObject &container,
    const QString &runId, const ContainerPlan &plan)
{
    QMap<QString, nativeruntime::Mount> byTarget; // a directory sorts before its subdirectories
    const auto add = [&](const QString &source, const QString &target, bool readOnly) {
        // Below a Bidirectional mount, such as /dev, it would cover the node's own file.
        const auto sharesTarget = [&target](const VolumeMount &each) {
            return each.sharesMounts && target.startsWith(each.target + u'/');
        };
        if (std::ranges::none_of(plan.mounts, sharesTarget))
            byTarget.insert(target, {source, target, readOnly});
    };
    for (const nativeruntime::Mount &declared : plan.launch.mounts)
        add(declared.source, declared.target, false);
    add(boolAt(pod, "spec.hostIPC") ? "/dev/shm" : paths.run + "/shm", "/dev/shm", false);
    for (qsizetype i = 0; i < plan.mounts.size(); ++i) {
        const VolumeMount &mount = plan.mounts[i];
        QString source = volumePath(paths, mount.volume);
        if (mount.sharesMounts)
            QD_TRY(checkPropagation(pod, source));
        if (!mount.subPath.isEmpty()) {
            const QString bound =
                QStringLiteral("%1/subpaths/%2/%3")
                    .arg(paths.run, stringAt(container, "name"), QString::number(i));
            if (const auto done = bindSubPath(std::exchange(source, bound), mount.subPath, bound);
                !done)
                return fail(done.error().during(
                    QStringLiteral(
                        "failed to prepare subPath for volumeMount \"%1\" of container \"%2\"")
                        .arg(stringAt(mount.volume, "name"), stringAt(container, "name"))));
        }
        byTarget.insert(
            mount.target,
            {source, mount.target, mount.readOnly, mount.receivesMounts, mount.sharesMounts});
    }
    const auto target = containers::parsePath(
        u'/' + container.value(u"terminationMessagePath").toString("/dev/termination-log"),
        "terminationMessagePath");
    const auto created =
        target.and_then([&](const QString &) { return makeDirectory(paths.state + "/messages"); })
            .and_then([&] { return nativeruntime::writeFile(paths.message(runId), {}, 0666); });
    QD_TRY(created);
    add(paths.message(runId), *target, false);
    for (const VolumeMount &mount : plan.mounts) {
        QD_TRY(createNestedMountPoints(paths, pod, mount, byTarget.values()));
    }
    return byTarget.values();
}

Result<QString> pinPidNamespace(const PodPaths &paths, const QString &runId, int pid)
{
    const QString path = paths.run + "/pid-" + runId;
    if (struct statfs about{};
        statfs(nativePath(path).constData(), &about) == 0 && about.f_type == NSFS_MAGIC)
        return path;
    const FileDescriptor space = openFile(QStringLiteral("/proc/%1/ns/pid").arg(pid));
    // The PID may have been reused, so its owner is checked after the namespace has been opened.
    if (!space.isValid() || !procFile(pid, "cgroup").contains(runId.toLatin1()))
        return fail(code::notFound, "the target container has exited");
    if (!openFile(path, O_RDONLY | O_CREAT).isValid())
        return systemError(u"Cannot create", path);
    QD_TRY(bindMount("/proc/self/fd/" + QByteArray::number(space.get()), path));
    return path;
}

Result<std::optional<nativeruntime::UserNamespace>>
userNamespaceOf(const PodPaths &paths, const QJsonObject &pod)
{
    if (boolAt(pod, "spec.hostUsers", true))
        return std::nullopt;
    const qint64 first = readOrEmpty(paths.run + kFirstIdFile).toLongLong();
    if (first < kFirstPodId)
        return fail(code::notFound, "the pod's sandbox has no user namespace; delete the pod");
    return nativeruntime::UserNamespace{paths.userNamespace(), first};
}

QString readTerminationMessage(const PodPaths &paths, const QString &runId)
{
    QFile file(paths.message(runId));
    if (!file.open(QIODevice::ReadOnly))
        return {};
    file.seek(std::max<qint64>(file.size() - kMaxTerminationMessageBytes, 0));
    return QString::fromUtf8(file.read(kMaxTerminationMessageBytes));
}

NodeFacts readNodeFacts(bool usesHostNetwork)
{
    NodeFacts node{QSysInfo::machineHostName(), nativeruntime::nodeResolvConf(usesHostNetwork)};
    for (int i = 0; i < std::numeric_limits<quint64>::digits; ++i)
        node.capabilities |= quint64(prctl(PR_CAPBSET_READ, i) == 1) << i;
    node.memoryBytes = qint64(sysconf(_SC_PHYS_PAGES)) * sysconf(_SC_PAGESIZE);
    return node;
}

} // namespace qd::kube::kubelet
