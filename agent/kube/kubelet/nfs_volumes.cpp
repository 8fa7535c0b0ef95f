// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/nfs_volumes.h"

#include "agent/kube/kubelet/csi_records.h"
#include "agent/kube/kubelet/volume_ownership.h"
#include "shared/async/timeout.h"
#include "shared/os/files.h"
#include "shared/os/process.h"

#include <QFileInfo>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::seconds kNfsMountTimeout{60};
constexpr std::chrono::seconds kNfsCallTimeout{5};
constexpr qsizetype kMaxNfsMessageBytes = 512;

/// The file that has the name of an NFS volume on each line.
QString nfsListOf(const PodPaths &paths)
{
    return paths.run + "/nfs";
}

Task<> runNfsTool(
    QStringList arguments, std::chrono::seconds timeout, std::function<bool()> isCancelled = {})
{
    os::Command command{.arguments = std::move(arguments), .closesDescriptors = true};
    command.check = [isCancelled = std::move(isCancelled)]() -> Result<void> {
        if (isCancelled && isCancelled())
            return fail(code::cancelled, "the pod is being stopped");
        return {};
    };
    // Command::timeoutMs would wait for the killed process to exit.
    auto running = withTimeout(os::run(command), timeout);
    const auto ran = co_await running;
    if (!ran && ran.error().code == code::deadline)
        co_return fail(code::deadline, "the NFS server is not responding");
    QD_CO_TRY(ran);
    if (ran->exitCode != 0)
        co_return fail(
            code::io, QStringLiteral("exit status %1: ").arg(ran->exitCode) +
                          QString::fromUtf8(ran->errors.right(kMaxNfsMessageBytes)).simplified());
    co_return {};
}

Result<QStringList>
prepareNfsMount(const PodPaths &paths, const QString &name, const NfsExport &source)
{
    QD_TRY_ASSIGN(arguments, nfsMountArguments(source, paths.run + "/volumes/" + name));
    const QString program = os::findProgram("mount.nfs");
    if (program.isEmpty())
        return fail(
            code::unsupported, "mount.nfs is missing on this node; install the package nfs-common");
    QD_TRY(markRemoteVolume(paths, name));
    return QStringList{program} + *arguments;
}

} // namespace

Result<void> markRemoteVolume(const PodPaths &paths, const QString &name)
{
    return appendToFile(nfsListOf(paths), QByteArray(name.toUtf8() + '\n'));
}

Task<> mountNfsVolumes(PodPaths paths, ClaimedVolumes volumes, std::function<bool()> isCancelled)
{
    for (auto volume = volumes.cbegin(); volume != volumes.cend(); ++volume) {
        const std::optional<NfsExport> &source = volume->nfs;
        if (!source)
            continue;
        const auto command = prepareNfsMount(paths, volume.key(), *source);
        if (!command)
            co_return fail(volumeError(command.error(), volume.key()));
        auto mounting = runNfsTool(*command, kNfsMountTimeout, isCancelled);
        const auto mounted = co_await mounting;
        if (!mounted)
            co_return fail(volumeError(mounted.error(), volume.key()));
    }
    co_return {};
}

Task<> checkNfsServers(PodPaths paths, QList<VolumeMount> mounts)
{
    QStringList unchecked = QString::fromUtf8(readOrEmpty(nfsListOf(paths))).split(u'\n');
    for (const VolumeMount &mount : std::as_const(mounts)) {
        const QString name = stringAt(mount.volume, "name");
        if (!unchecked.removeOne(name))
            continue;
        // The client does not cache the response to statfs().
        auto checking = runNfsTool({"stat", "-f", paths.run + "/volumes/" + name}, kNfsCallTimeout);
        auto checked = co_await checking;
        // Even lstat() of the volume would block the event loop.
        if (!checked && checked.error().code == code::deadline &&
            !csi::loadRecords(paths).value_or(csi::MountRecords()).isEmpty())
            checked = fail(code::deadline, "the volume's server is not responding");
        if (!checked)
            co_return fail(volumeError(checked.error(), name));
    }
    co_return {};
}

QThreadPool &
poolForMounts(const PodPaths &paths, const QList<VolumeMount> &mounts, QThreadPool &usual)
{
    if (std::ranges::all_of(mounts, &QString::isEmpty, &VolumeMount::subPath) ||
        !QFileInfo::exists(nfsListOf(paths)))
        return usual;
    return slowVolumePool();
}

Task<> detachNfsVolumes(PodPaths paths)
{
    if (!QFileInfo::exists(nfsListOf(paths)))
        co_return {};
    // Either call may drop the last reference to a mount, since rmdir detaches its copies in other
    // namespaces. That call has its effect first, and then waits for the server.
    auto unmounting =
        runNfsTool({"umount", "--lazy", "--no-canonicalize", paths.run}, kNfsCallTimeout);
    const auto unmounted = co_await unmounting;
    if (QFileInfo::exists(nfsListOf(paths)))
        co_return unmounted;
    auto removing = runNfsTool({"rmdir", paths.run}, kNfsCallTimeout);
    ignore(co_await removing); // removeVolumes() reports a directory that remains
    co_return {};
}

} // namespace qd::kube::kubelet
