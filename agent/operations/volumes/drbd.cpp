// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/drbd.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/containers/native/blocking.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/operations/volumes/drbd_script.h"
#include "shared/async/async.h"
#include "shared/async/file_worker.h"
#include "shared/base/effect.h"
#include "shared/base/invalid.h"
#include "shared/os/bundle.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/process.h"

#include <QDir>
#include <QRegularExpression>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

namespace qd::volumes {
namespace {

/// The kernel finds the fence-peer handler only through drbdadm's own configuration.
const QString kIncludeFile = QStringLiteral("/etc/drbd.d/quarterdeck.res");
const QStringList kImageParts{"meta", "disk"};
constexpr int kDrbdMajor = 147;

/// drbdadm quotes the command that has failed. Errors reach the log, and viewers of the volume.
QString withoutSecret(const QByteArray &errors)
{
    static const QRegularExpression secret(" ?--shared-secret=[0-9a-f]*");
    return QString::fromUtf8(errors).remove(secret).simplified();
}

Task<QString> runWords(QStringList words)
{
    os::Command command{words};
    command.arguments.first() = os::findProgram(words.first());
    command.environment = QStringList{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C"};
    QD_CO_TRY(require(!command.arguments.first().isEmpty(), words.first() + " is not installed"));
    QD_CO_TRY_ASSIGN(output, co_await os::run(command));
    const bool isRepaired = words.first() == u"e2fsck" && output->exitCode == 1;
    if (output->exitCode != 0 && !isRepaired)
        co_return fail(code::io, words.first() + " failed: " + withoutSecret(output->errors));
    co_return QString::fromUtf8(output->output).trimmed();
}

template <class... Words>
Task<QString> runTool(const Words &...words)
{
    return runWords({words...});
}

/// The metadata has one bit for each 4 KiB. It grows first, because the image's size counts.
Result<void> allocateImage(const QString &directory, qint64 bytes)
{
    constexpr qint64 mebibyte = 1 << 20;
    QD_TRY(makeDirectory(directory));
    const qint64 missingBytes = bytes - QFileInfo(directory + "/disk").size();
    const auto room = control::tryReserveRoom(directory, missingBytes, control::RoomUse::Volume);
    if (!room && missingBytes > 0)
        return fail(code::noSpace, "not enough disk space for its image");
    for (const QString &part : kImageParts) {
        const qint64 size = part == u"disk" ? bytes : (bytes / (32'768 * mebibyte) + 2) * mebibyte;
        const FileDescriptor file = openFile(directory + u'/' + part, O_RDWR | O_CREAT);
        if (!file.isValid() || fallocate(file.get(), 0, 0, size) != 0 || fsync(file.get()) != 0)
            return systemError(u"Cannot allocate", directory + u'/' + part);
    }
    return syncPath(directory);
}

/// The kernel runs its handlers through /sbin/drbdadm by default, which a portable node may lack.
Result<void> useBundledHelper()
{
    const QString parameter = "/sys/module/drbd/parameters/usermode_helper";
    if (!QFileInfo::exists(QFile::decodeName(readOrEmpty(parameter).trimmed())) &&
        !writeKernelFile(parameter, "/opt/quarterdeck/current/tools/drbdadm"))
        return systemError(u"Cannot write", parameter);
    return makeDirectory(QFileInfo(kIncludeFile).path(), 0755);
}

struct DrbdResource {
    const Drbd drbd;
    const int slot;
    const Device device;
    const Assignment role;
    const QString name = device.name.isEmpty() ? role.name() : device.name;
    const QString number = QString::number(kFirstMinor + slot);
    const QString resource = "quarterdeck-" + number;
    const QString deviceFile = "/dev/drbd" + number;
    const QString prefix = drbd.runDirectory + "/drbd/" + QString::number(slot);
    const QString image = kube::kubelet::managedVolumePath(drbd.stateDirectory, name);
    const QString mountPoint = kube::kubelet::mountPointOf(drbd.stateDirectory, name);

    Task<> admin(QString command) const
    {
        const QStringList words = QString("drbdadm " + command + u' ' + resource).split(u' ');
        QD_CO_TRY(co_await runWords(words));
        co_return {};
    }

    Result<void> configure() const
    {
        const QByteArray include = "include \"" + drbd.runDirectory.toUtf8() + "/drbd/*.res\";\n";
        QD_TRY_ASSIGN(text, resourceFile(role, prefix));
        QD_TRY(makeDirectory(drbd.runDirectory + "/drbd"));
        if (os::isPortable())
            QD_TRY(useBundledHelper());
        if (readOrEmpty(kIncludeFile) != include)
            QD_TRY(nativeruntime::writeFile(kIncludeFile, include, 0644));
        QD_TRY(nativeruntime::writeFile(prefix + ".sh", kDrbdScript));
        return nativeruntime::writeFile(prefix + ".res", *text);
    }

    Task<> create() const
    {
        const QString staging =
            kube::kubelet::managedVolumePath(drbd.stateDirectory, ".staging/" + name);
        const QString parent = QFileInfo(image).path();
        const QString metadata = staging + "/meta";
        QD_CO_TRY(co_await Drbd::check());
        QD_CO_TRY(co_await inWorker(fileWorkers(), allocateImage, staging, role.record.bytes));
        QD_CO_TRY(co_await runTool(
            "drbdmeta", "--force", number, "v08", metadata, "flex-external", "create-md"));
        QD_CO_TRY(co_await inWorker(fileWorkers(), syncPath, metadata));
        QD_CO_TRY(renamePath(staging, image));
        co_return co_await inWorker(fileWorkers(), syncPath, parent);
    }

    Task<QStringList> loopsOf(QString part) const
    {
        const QString file = image + u'/' + part;
        QD_CO_TRY_ASSIGN(
            loops,
            co_await runTool("losetup", "--noheadings", "--output=NAME", "--associated", file));
        co_return loops->split(u'\n', Qt::SkipEmptyParts);
    }

    /// The kernel frees a loop device that is in use when DRBD closes it.
    Task<> releaseLoops() const
    {
        for (const QString &part : kImageParts) {
            QD_CO_TRY_ASSIGN(loops, co_await loopsOf(part));
            for (const QString &loop : *loops)
                QD_CO_TRY(co_await runTool("losetup", "--detach", loop));
        }
        co_return {};
    }

    /// A graceful disconnection would outdate a copy that the record calls current.
    Task<> stop() const
    {
        if (device.link != Device::Link::StandAlone)
            QD_CO_TRY(co_await admin("disconnect --force"));
        QD_CO_TRY(co_await runTool("drbdsetup", "down", resource));
        QD_CO_TRY(co_await releaseLoops());
        for (const char *suffix : {".grant", ".waiter", ".split", ".meta", ".disk"})
            QD_CO_TRY(removeFile(prefix + suffix));
        co_return {};
    }

    Task<> attach() const
    {
        QD_CO_TRY(co_await Drbd::check());
        QD_CO_TRY(configure());
        QD_CO_TRY(makeDirectory(mountPoint));
        QD_CO_TRY(co_await stop());
        for (const QString &part : kImageParts) {
            const QString file = image + u'/' + part;
            QD_CO_TRY_ASSIGN(others, co_await loopsOf(part));
            QD_CO_TRY(require(others->isEmpty(), file + " is in use as " + others->value(0)));
            QD_CO_TRY_ASSIGN(
                loop, co_await runTool("losetup", "--find", "--show", "--sector-size=4096", file));
            // Some file systems lack direct I/O. Flushes reach the disk either way.
            ignore(co_await runTool("losetup", "--direct-io=on", *loop));
            // A discard would give the image's reserved space away.
            const QString discards =
                "/sys/block/" + loop->section(u'/', -1) + "/queue/discard_max_bytes";
            if (!writeKernelFile(discards, "0") || !QFile::link(*loop, prefix + u'.' + part))
                co_return systemError(u"Cannot set up", *loop);
        }
        QD_CO_TRY(co_await runTool("drbdsetup", "new-resource", resource));
        QD_CO_TRY(co_await runTool("drbdsetup", "new-minor", resource, number, "0"));
        QD_CO_TRY(co_await admin("attach"));
        co_return co_await releaseLoops();
    }

    Task<> down() const
    {
        QD_CO_TRY(co_await stop());
        QD_CO_TRY(removeFile(mountPoint));
        QD_CO_TRY(removeFile(prefix + ".sh"));
        co_return removeFile(prefix + ".res");
    }

    /// It never discards data: in a split brain, both sides may have acknowledged writes.
    Task<> connect() const
    {
        QD_CO_TRY(removeFile(prefix + ".split"));
        QD_CO_TRY(configure());
        co_return co_await admin("connect");
    }

    Task<> abort() const
    {
        const QString script = prefix + ".sh";
        QD_CO_TRY(co_await runTool("sh", script, "abort", number));
        co_return {};
    }

    Task<> extend() const
    {
        QD_CO_TRY(co_await inWorker(fileWorkers(), allocateImage, image, role.record.bytes));
        for (const QString &part : kImageParts) {
            const QString loop = prefix + u'.' + part;
            QD_CO_TRY(co_await runTool("losetup", "--set-capacity", loop));
        }
        co_return {};
    }

    Task<> mount() const
    {
        constexpr qint64 magicOffset = 1080;
        if (role.record.isNew()) { // mkfs writes the superblock last
            const QString file = image + "/disk";
            QD_CO_TRY_ASSIGN(
                magic, co_await inWorker(fileWorkers(), readRange, file, magicOffset, qint64(2)));
            if (*magic != "\x53\xef")
                QD_CO_TRY(co_await runTool(
                    "mkfs.ext4", "-qF", "-m0", "-b4096", "-Enodiscard,assume_storage_prezeroed=1",
                    deviceFile));
        }
        QD_CO_TRY(co_await runTool("e2fsck", "-p", deviceFile));
        // With _netdev, systemd unmounts it before it stops the network.
        QD_CO_TRY(co_await runTool(
            "mount", "-t", "ext4", "-o", "_netdev,noinit_itable,errors=remount-ro", deviceFile,
            mountPoint));
        co_return {};
    }

    /// Programs do this work, because a thread could stay blocked while I/O is suspended.
    Task<> grow() const
    {
        const QString data = mountPoint + "/data";
        if (role.record.isNew() && !role.isConversion) {
            QD_CO_TRY(co_await runTool("mkdir", "-pm777", data));
            QD_CO_TRY(co_await runTool("sync", "--file-system", data));
        }
        QD_CO_TRY(co_await runTool("resize2fs", deviceFile));
        co_return {};
    }

    Task<> release() const
    {
        if (device.isMounted)
            QD_CO_TRY(co_await runTool("umount", "--lazy", "--no-canonicalize", mountPoint));
        const auto demoted = co_await admin("secondary");
        if (demoted)
            co_return {};
        // A container that sees the host's directories has its own mount. Replacing the mount
        // point detaches that.
        const QString fresh = mountPoint + ".new";
        QD_CO_TRY(makeDirectory(fresh));
        QD_CO_TRY(co_await runTool("mv", "--no-target-directory", fresh, mountPoint));
        co_return demoted;
    }

    Task<> setGrant(bool exists) const
    {
        co_return exists ? appendToFile(prefix + ".grant", {}) : removeFile(prefix + ".grant");
    }

    Task<> perform(Operation operation) const
    {
        using enum Operation;
        switch (operation) {
        case Create:
            return create();
        case Attach:
            return attach();
        case Connect:
            return connect();
        case Disconnect:
            return admin("disconnect --force");
        case Initialize:
            return admin("new-current-uuid --clear-bitmap");
        case Grant:
            return setGrant(true);
        case None:
        case Revoke:
            return setGrant(false);
        case Promote:
            return admin(device.disk == Device::Disk::Outdated ? "primary --force" : "primary");
        case Resume:
            return admin("resume-io");
        case Abort:
            return abort();
        case Down:
            return down();
        case Verify:
            return admin("verify -W--start=0");
        case Extend:
            return extend();
        case Mount:
            return mount();
        case Release:
            return release();
        case Resize:
            return admin("resize -W--assume-clean");
        case Grow:
            return grow();
        }
        Q_UNREACHABLE();
    }
};

qint64 blockDeviceBytes(const QString &name)
{
    return 512 * readOrEmpty("/sys/block/" + name + "/size").trimmed().toLongLong();
}

/// It reads only cached attributes, so it does not block on a suspended or failed device.
bool isDrbdMount(const QString &path)
{
    struct statx about {};
    if (statx(AT_FDCWD, QFile::encodeName(path).constData(), AT_STATX_DONT_SYNC, 0, &about) != 0)
        return errno == EIO;
    return about.stx_dev_major == kDrbdMajor;
}

} // namespace

QD_EFFECT Task<> Drbd::check()
{
    if (os::findProgram("drbdadm").isEmpty() || os::findProgram("mkfs.ext4").isEmpty())
        co_return fail(
            code::unsupported, "DRBD's tools are missing; run apt install --no-install-recommends "
                               "drbd-utils e2fsprogs");
    if (!QFileInfo::exists("/proc/drbd")) {
        const auto loaded = co_await runTool("modprobe", "drbd");
        if (!loaded)
            co_return fail(loaded.error().during("the kernel lacks the module drbd; install a full "
                                                 "kernel, such as linux-image-amd64"));
    }
    co_return require(
        readOrEmpty("/proc/drbd").startsWith("version: 8.4."),
        "only the kernel's own DRBD 8.4 is supported; remove drbd-dkms");
}

QD_EFFECT QMap<int, Device> Drbd::devices() const
{
    const QDir directory(runDirectory + "/drbd");
    const QStringList files = directory.entryList({"*.res", "*.grant", "*.split"}, QDir::Files);
    // Read after the grants: a connection that is seen without one needs a new one when it ends.
    const QMap<int, Device> known =
        parseProcDrbd(files.isEmpty() ? QByteArray() : readOrEmpty("/proc/drbd"));
    QMap<int, Device> all;
    for (const QString &file : files.filter(".res")) {
        const int slot = file.section(u'.', 0, 0).toInt();
        const QString text = QString::fromLatin1(readOrEmpty(directory.filePath(file)));
        Device &device = all[slot] = known.value(slot);
        device.name = text.section(u'\n', 0, 0).mid(2);
        device.endpoints = text.section(u'\n', 1, 1).mid(2);
        device.hasGrant = files.contains(QString::number(slot) + ".grant");
        device.isSplit = files.contains(QString::number(slot) + ".split");
        device.isMounted = isDrbdMount(kube::kubelet::mountPointOf(stateDirectory, device.name));
        const QString kernelName = "drbd" + QString::number(kFirstMinor + slot);
        device.bytes = blockDeviceBytes(kernelName);
        device.isDamaged =
            device.isMounted &&
            numberAfter(readOrEmpty("/sys/fs/ext4/" + kernelName + "/errors_count")) > 0;
        device.backingBytes = blockDeviceBytes(
            QFile::symLinkTarget(directory.filePath(QString::number(slot) + ".disk"))
                .section(u'/', -1));
    }
    return all;
}

/// ext4 has these counters in memory, and the root of a mount needs no lookup on its disk.
QD_EFFECT std::optional<os::FileSystemUsage> Drbd::figuresOf(const QString &name) const
{
    const QString path = kube::kubelet::mountPointOf(stateDirectory, name);
    const auto figures = os::fileSystemUsage(path);
    // In this order, a concurrent unmount cannot yield the figures of the node's own disk.
    if (!figures || !isDrbdMount(path))
        return std::nullopt;
    return *figures;
}

QD_EFFECT Task<> Drbd::perform(Operation operation, int slot, DeviceInput input) const
{
    const DrbdResource resource{*this, slot, input.device, input.assignment.value_or(Assignment())};
    co_return co_await resource.perform(operation);
}

} // namespace qd::volumes
