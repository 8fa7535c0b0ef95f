// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/image_volumes.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/root_directory.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/async/async.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"

#include <QFileInfo>
#include <filesystem>
#include <mutex>
#include <sys/stat.h>

namespace qd::kube::kubelet {
namespace {

namespace fs = std::filesystem;

/// `staged` exists only once it is complete and on disk.
Result<void> stageImageFiles(const FileDescriptor &source, const QString &staged)
{
    const QString partial = staged + ".partial";
    QD_TRY(nativeruntime::removeTree(partial));
    QD_TRY(makeDirectory(QFileInfo(staged).path()));
    const auto copied =
        nativeruntime::runProgram({{"cp", "-aT", ".", partial}, {}, {}, source.get()});
    if (!copied) {
        ignore(nativeruntime::removeTree(partial)); // the next attempt also removes it
        return fail(copied.error());
    }
    if (syncfs(openFile(partial).get()) != 0)
        return systemError(u"Cannot sync", partial);
    return renamePath(partial, staged);
}

/// The directory is mounted, so it cannot be replaced as a whole. Running containers may change it,
/// so no path below it is followed and nothing in it is overwritten.
Result<void> installImageFiles(const QString &staged, const QString &directory)
{
    const fs::path from = QFile::encodeName(staged).toStdString();
    const fs::path to = QFile::encodeName(directory).toStdString();
    std::error_code error;
    for (fs::directory_iterator entry(from, error), end; !error && entry != end;
         entry.increment(error)) {
        const fs::path target = to / entry->path().filename();
        if (renameat2(
                AT_FDCWD, entry->path().c_str(), AT_FDCWD, target.c_str(), RENAME_NOREPLACE) != 0 &&
            errno != EEXIST)
            return systemError(u"Cannot move a file to", directory);
    }
    if (error)
        return fail(errnoError("Cannot read " + staged, error.value()));
    struct stat about {};
    if (stat(from.c_str(), &about) != 0 || chown(to.c_str(), about.st_uid, about.st_gid) != 0 ||
        chmod(to.c_str(), about.st_mode & ALLPERMS) != 0)
        return systemError(u"Cannot set the permissions of", directory);
    return nativeruntime::removeTree(staged);
}

Result<void> fillVolume(const QString &imageRoot, const QString &target, const QString &directory)
{
    using nativeruntime::RootDirectory;
    static std::mutex mutex; // pods may share a volume
    const std::scoped_lock lock(mutex);
    const QFileInfo volume(directory);
    const QString staged = volume.path() + "/.image-files/" + volume.fileName();
    QD_TRY(makeDirectory(directory, 0755));
    if (!QFileInfo::exists(staged)) {
        std::error_code error;
        if (!fs::is_empty(QFile::encodeName(directory).toStdString(), error))
            return error ? fail(errnoError(directory, error.value())) : Result<void>();
        const auto image = imageRoot.endsWith(u"/layers") ? RootDirectory::openLayers(imageRoot)
                                                          : RootDirectory::open(imageRoot);
        QD_TRY(image);
        const auto source = image->openDirectory(target);
        if (!source)
            return source.error().code == code::notFound ? Result<void>() : fail(source.error());
        QD_TRY(stageImageFiles(*source, staged));
    }
    return installImageFiles(staged, directory);
}

/// Whether the pod requests the image's files for this mount of a claim.
bool wantsImageFiles(const QJsonObject &pod, const VolumeMount &mount)
{
    return mount.volume.contains(u"persistentVolumeClaim") && mount.subPath.isEmpty() &&
           !boolAt(mount.volume, "persistentVolumeClaim.readOnly") &&
           annotationOf(pod, "quarterdeck/copy-image-files").split(u':').contains(mount.target);
}

/// Gives each empty or missing directory the image's files, with their owners and modes. It
/// completes an interrupted copy. It blocks.
Result<void> copyImageFiles(const QString &imageRoot, const VolumeDirectories &directories)
{
    for (auto each = directories.begin(); each != directories.end(); ++each) {
        if (const auto filled = fillVolume(imageRoot, each.key(), each.value()); !filled)
            return fail(filled.error().during("Cannot copy the image's files at " + each.key()));
    }
    return {};
}

} // namespace

VolumeDirectories keepImageVolumes(
    const PodPaths &paths, const QJsonObject &pod, const QString &container, ContainerPlan &plan)
{
    VolumeDirectories kept;
    if (annotationOf(pod, "quarterdeck/keep-image-volumes") != u"true")
        return kept;
    for (nativeruntime::Mount &declared : plan.launch.mounts) {
        if (std::ranges::count(plan.mounts, declared.target, &VolumeMount::target) > 0)
            continue;
        // The dot keeps it apart from the pod's emptyDir volumes.
        declared.source = paths.state + "/volumes/" + container + u'.' +
                          sha256Hex(declared.target.toUtf8()).left(16);
        kept.insert(declared.target, declared.source);
    }
    return kept;
}

/// Before a container's first run, copies the image's files to the kept volumes and to the claims.
Task<> PodWorker::fillVolumes(QString imageRoot, QList<VolumeMount> mounts, VolumeDirectories kept)
{
    VolumeDirectories directories = kept;
    mounts.removeIf([this](const auto &mount) { return !wantsImageFiles(m_machine.pod(), mount); });
    if (!mounts.isEmpty()) {
        QD_CO_TRY_ASSIGN(claims, co_await awaitClaims());
        for (const VolumeMount &mount : std::as_const(mounts)) {
            const QString path = claims->value(stringAt(mount.volume, "name")).path;
            if (path.startsWith(managedVolumePath(m_services.layout.stateDirectory, {})))
                directories.insert(mount.target, path);
        }
    }
    if (directories.isEmpty())
        co_return {};
    QD_CO_TRY(co_await inWorker(m_services.workers, copyImageFiles, imageRoot, directories));
    if (!kept.isEmpty())
        record(
            {true, "ImageVolume",
             "The image's VOLUME " + kept.keys().join(u", ") +
                 " is deleted when the pod is replaced; mount a volume there to keep it"});
    co_return {};
}

} // namespace qd::kube::kubelet
