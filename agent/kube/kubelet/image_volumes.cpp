// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/image_volumes.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/service/syntax.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "agent/kube/kubelet/uploaded_files.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/image_volume.h"
#include "shared/formats/kube/pod.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"

#include <QDir>
#include <filesystem>
#include <mutex>
#include <sys/stat.h>

namespace qd::kube::kubelet {
namespace {

namespace fs = std::filesystem;

/// In the own claim of a service that lends its volumes: their paths in the container, one a line.
const QString kLentPathsFile = QStringLiteral("/lent-paths");
constexpr qsizetype kMaxLentPathsBytes = 64 << 10;

Result<VolumeDirectories> missingIn(const QString &claim, VolumeDirectories kept)
{
    kept.removeIf([&claim](const VolumeDirectories::iterator &each) {
        return QFileInfo::exists(claim + u'/' + QFileInfo(*each).fileName());
    });
    return kept;
}

/// `staged` exists only once it is complete and on disk.
Result<void> stageImageFiles(const FileDescriptor &source, const QString &staged)
{
    const QString partial = staged + ".partial";
    QD_TRY(removeTree(partial));
    QD_TRY(makeDirectory(QFileInfo(staged).path()));
    const auto copied =
        nativeruntime::runProgram({{"cp", "-aT", ".", partial}, {}, {}, source.get()});
    if (!copied) {
        ignore(removeTree(partial)); // the next attempt also removes it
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
    return removeTree(staged);
}

Result<void> fillVolume(const QString &imageRoot, const QString &target, const QString &directory)
{
    static std::mutex mutex; // pods may share a volume
    const std::scoped_lock lock(mutex);
    const QFileInfo volume(directory);
    const QString staged = volume.path() + "/.image-files/" + volume.fileName();
    QD_TRY(makeDirectory(directory, 0755));
    if (!QFileInfo::exists(staged)) {
        std::error_code error;
        if (!fs::is_empty(QFile::encodeName(directory).toStdString(), error))
            return error ? fail(errnoError(directory, error.value())) : Result<void>();
        QD_TRY_ASSIGN(image, openImage(imageRoot));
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

/// From here on, they are treated like those that the image declares.
Result<void> addAnonymousVolumes(const QStringList &paths, ContainerPlan &plan)
{
    for (const QString &path : paths) {
        QD_TRY_ASSIGN(target, containers::parsePath(path, "volume"));
        if (std::ranges::count(plan.launch.mounts, *target, &nativeruntime::Mount::target) == 0)
            plan.launch.mounts.append({{}, *target});
    }
    return {};
}

/// Adds the mounts for `volumes_from` at the paths that the service does not mount itself.
Result<QList<VolumeMount>>
withLentVolumes(const PodPaths &paths, const QJsonObject &pod, QList<VolumeMount> mounts)
{
    const QJsonObject options = composepod::optionsOf(pod);
    const QStringList anonymous = stringsAt(options, composepod::kAnonymousVolumes);
    const QList<QJsonObject> volumes = objectsAt(pod, "spec.volumes");
    for (const QJsonObject &lender : objectsAt(options, composepod::kVolumesFrom)) {
        const QString service = stringAt(lender, "service");
        const QString name = composepod::kLenderVolumePrefix + service;
        const auto volume = std::ranges::find(
            volumes, name, [](const QJsonObject &each) { return stringAt(each, "name"); });
        if (volume == volumes.end() || !volume->contains(u"persistentVolumeClaim"))
            return fail(code::badInput, "volumes_from: the pod lacks the claim of " + service);
        QD_TRY_ASSIGN(claim, nativeruntime::RootDirectory::open(paths.run + "/volumes/" + name));
        const auto list = claim->readFile(kLentPathsFile, kMaxLentPathsBytes);
        if (!list)
            return fail(list.error().during("volumes_from: " + service + " has not started yet"));

        const bool isReadOnly =
            boolAt(lender, "readOnly") || boolAt(*volume, "persistentVolumeClaim.readOnly");
        for (const QString &path : QString::fromUtf8(*list).split(u'\n', Qt::SkipEmptyParts)) {
            QD_TRY_ASSIGN(target, containers::parsePath(path, "volumes_from"));
            if (std::ranges::count(mounts, *target, &VolumeMount::target) == 0 &&
                !anonymous.contains(*target))
                mounts.append(
                    {*volume, composepod::imageVolumeName(service, *target), *target, isReadOnly});
        }
    }
    return mounts;
}

/// Other pods can mount the claim, so no link in it is followed.
Result<void> recordLentPaths(const QString &claim, const QStringList &targets)
{
    const QString partial = claim + kLentPathsFile + ".partial";
    QD_TRY(removeTree(partial));
    const FileDescriptor file = openFile(partial, O_WRONLY | O_CREAT | O_EXCL, 0644);
    if (!file.isValid() || !writeAll(file.get(), targets.join(u'\n').toUtf8()) ||
        fsync(file.get()) != 0)
        return systemError(u"Cannot write", partial);
    return renamePath(partial, claim + kLentPathsFile);
}

/// Moves the volumes that only the image declares from the run to the pod, and returns them.
VolumeDirectories keepImageVolumes(
    const PodPaths &paths, const QJsonObject &pod, const QString &container, ContainerPlan &plan)
{
    VolumeDirectories kept;
    if (annotationOf(pod, "quarterdeck/keep-image-volumes") != u"true")
        return kept;
    for (nativeruntime::Mount &declared : plan.launch.mounts) {
        if (std::ranges::count(plan.mounts, declared.target, &VolumeMount::target) > 0)
            continue;
        declared.source =
            paths.state + "/volumes/" + composepod::imageVolumeName(container, declared.target);
        kept.insert(declared.target, declared.source);
    }
    return kept;
}

bool lendsVolumes(const QJsonObject &pod)
{
    return boolAt(composepod::optionsOf(pod), composepod::kLendsVolumes);
}

QString ownClaimMount(const PodPaths &paths)
{
    return paths.run + "/volumes/" + composepod::kOwnVolume;
}

/// The service's image volumes that are still in the pod's directory.
QFileInfoList unclaimedVolumes(const PodPaths &paths, const QJsonObject &pod)
{
    return QDir(paths.state + "/volumes")
        .entryInfoList({composepod::serviceOf(pod) + ".*"}, QDir::Dirs);
}

/// Other pods can mount the claim, so no link in it is followed and nothing in it is replaced.
/// A running container's mount follows a rename. Fails with code::conflict if it needs a copy.
Result<void> moveIntoClaim(const QFileInfo &volume, const QFileInfo &claim, bool isRunning)
{
    QString kept = claim.filePath() + u'/' + volume.fileName();
    // After a crash, or a run under 0.2 without the claim. Either set of files may be needed.
    if (!isRunning && (QFileInfo::exists(kept) || QFileInfo(kept).isSymLink())) {
        kept += ".unclaimed-" + randomHex(4);
        qCWarning(lcNode).noquote()
            << "The claim already has this volume; the pod's own files are kept in" << kept;
    }
    const QByteArray target = QFile::encodeName(kept);
    const auto moveFrom = [&target](const QString &path) {
        const QByteArray source = QFile::encodeName(path);
        return renameat2(
                   AT_FDCWD, source.constData(), AT_FDCWD, target.constData(), RENAME_NOREPLACE) ==
                       0
                   ? 0
                   : errno;
    };
    int error = moveFrom(volume.filePath());
    if (error == EXDEV && isRunning)
        return fail(code::conflict, "Restarting the container to copy its volumes to their claim");
    if (error == EXDEV) {
        const QString staged = claim.path() + "/.image-files/" + claim.fileName() + ".own";
        const FileDescriptor source = openFile(volume.filePath());
        if (!source.isValid())
            return systemError(u"Cannot open", volume.filePath());
        QD_TRY(removeTree(staged));
        QD_TRY(stageImageFiles(source, staged));
        error = moveFrom(staged);
        QD_TRY(removeTree(staged));
    }
    if (error != 0)
        return fail(errnoError("Cannot move " + volume.filePath(), error));
    QD_TRY(syncPath(claim.filePath()));
    return removeTree(volume.filePath());
}

/// The sandbox may be older than the claim, so this also mounts it.
Result<void> fillOwnClaim(
    const PodPaths &paths, const QJsonObject &pod, const ClaimedVolume &claim, bool isRunning)
{
    QD_TRY(makeDirectory(ownClaimMount(paths)));
    std::error_code missing;
    if (!fs::equivalent(claim.path.toStdString(), ownClaimMount(paths).toStdString(), missing))
        QD_TRY(mountClaims(paths, pod, {{composepod::kOwnVolume, claim}}));
    for (const QFileInfo &volume : unclaimedVolumes(paths, pod))
        QD_TRY(moveIntoClaim(volume, QFileInfo(claim.path), isRunning));
    return {};
}

Result<QStringList> emptyDirectoriesAmong(QStringList paths)
{
    paths.removeIf([](const QString &path) {
        std::error_code error;
        return !QFileInfo(path).isDir() || !fs::is_empty(path.toStdString(), error);
    });
    return paths;
}

} // namespace

Result<nativeruntime::RootDirectory> openImage(const QString &imageRoot)
{
    using nativeruntime::RootDirectory;
    return imageRoot.endsWith(u"/layers") ? RootDirectory::openLayers(imageRoot)
                                          : RootDirectory::open(imageRoot);
}

bool needsOwnClaim(const PodPaths &paths, const QJsonObject &pod)
{
    if (composepod::serviceOf(pod).isEmpty() || arrayAt(pod, "metadata.ownerReferences").isEmpty())
        return false;
    return !unclaimedVolumes(paths, pod).isEmpty() ||
           (lendsVolumes(pod) && composepod::ownVolumeOf(pod).isEmpty()) ||
           (kinds::claimsOf(pod).isEmpty() && !composepod::nodeDataOf(pod).isEmpty());
}

Task<> PodWorker::useOwnClaim(bool isRunning)
{
    const QJsonObject pod = m_machine.pod();
    QD_CO_TRY_ASSIGN(claims, co_await awaitClaims());
    const ClaimedVolume claim = claims->value(composepod::kOwnVolume);
    if (claim.nfs || claim.isCsi)
        co_return fail(code::unsupported, "An image's volumes need a claim on the node");
    const auto filled =
        co_await inWorker(m_services.workers, fillOwnClaim, m_paths, pod, claim, isRunning);
    m_needsClaim = !filled;
    const nativeruntime::Instance *running = runningInstance(composepod::serviceOf(pod));
    if (!filled && filled.error().code == code::conflict && running)
        running->requestStop(int(composepod::stopSecondsOf(
            pod, integerAt(pod, "spec.terminationGracePeriodSeconds", 10))));
    co_return filled;
}

/// For a container that has started without its claim.
Task<> PodWorker::useOwnClaimWhileRunning()
{
    const auto used = co_await useOwnClaim(true);
    if (!used) {
        record({true, "FailedMount", used.error().text()});
        co_await sleepFor(std::chrono::seconds(5));
    }
    co_return {};
}

/// An image's VOLUME is filled in the pod's directory, and then moves to the pod's own claim. If no
/// claim arrives in time, the container starts without one.
Task<> PodWorker::prepareImageVolumes(QString imageRoot, Action start, ContainerPlan *plan)
{
    constexpr std::chrono::milliseconds pause{50};
    constexpr int maxPauses = 200;
    const QString name = stringAt(start.container, "name");
    const bool isService = name == composepod::serviceOf(m_machine.pod());
    const auto ownVolume = [this] { return composepod::ownVolumeOf(m_machine.pod()); };
    while (isService && m_refreshing.isRunning())
        co_await sleepFor(pause);
    const QJsonObject options = composepod::optionsOf(m_machine.pod());
    QD_CO_TRY(addAnonymousVolumes(stringsAt(options, composepod::kAnonymousVolumes), *plan));
    if (options.contains(composepod::kVolumesFrom)) {
        const QJsonObject pod = m_machine.pod();
        QD_CO_TRY_ASSIGN(
            mounts,
            co_await inWorker(m_services.workers, withLentVolumes, m_paths, pod, plan->mounts));
        plan->mounts = *mounts;
    }
    const VolumeDirectories kept = keepImageVolumes(m_paths, m_machine.pod(), name, *plan);
    if (start.attempt == 0 && isService && hasUploadedFiles(m_machine.pod())) {
        const QJsonObject pod = m_machine.pod();
        const auto restored =
            co_await inWorker(m_services.workers, restoreUploadedFiles, m_paths, pod);
        if (!restored && restored.error().code == code::io)
            co_return restored;
        if (!restored)
            record(
                {true, "UploadedFiles",
                 "The uploaded files stay as they are: " + restored.error().text()});
    }
    if (start.attempt == 0) {
        QD_CO_TRY(co_await fillVolumes(imageRoot, plan->mounts, kept));
        if (isService)
            QD_CO_TRY(co_await reportEmptyNodePaths());
        m_needsClaim |= needsOwnClaim(m_paths, m_machine.pod());
        schedule();
        for (int i = 0;
             i < maxPauses && m_needsClaim && ownVolume().isEmpty() && !m_machine.isEnding(); ++i)
            co_await sleepFor(pause);
    }
    const bool isLender = isService && lendsVolumes(m_machine.pod());
    if (isLender && ownVolume().isEmpty())
        co_return fail(code::notFound, "volumes_from: the claim for its volumes is missing");
    if (!isService || ownVolume().isEmpty()) {
        if (start.attempt == 0 && !kept.isEmpty())
            record(
                {true, "ImageVolume",
                 "The image's VOLUME " + kept.keys().join(u", ") +
                     " has no claim yet, and without one is deleted when the pod is replaced"});
        co_return {};
    }
    if (m_needsClaim)
        QD_CO_TRY(co_await useOwnClaim(false));
    if (isLender) {
        const QString claim = ownClaimMount(m_paths);
        const QStringList targets = kept.keys();
        QD_CO_TRY(co_await inWorker(m_services.workers, recordLentPaths, claim, targets));
    }
    for (auto each = kept.begin(); each != kept.end(); ++each)
        plan->mounts.append(
            {.volume = ownVolume(), .subPath = QFileInfo(*each).fileName(), .target = each.key()});
    co_return {};
}

Task<> PodWorker::reportEmptyNodePaths()
{
    const QStringList paths = composepod::nodeDataOf(m_machine.pod());
    QD_CO_TRY_ASSIGN(empty, co_await inWorker(m_services.workers, emptyDirectoriesAmong, paths));
    if (!empty->isEmpty())
        record(
            {true, "EmptyNodePath",
             empty->join(u", ") + " is empty on " + m_node.context.nodeName +
                 "; if the data is on another node, set x-quarterdeck-node"});
    co_return {};
}

/// Before a container's first run, copies the image's files to the kept volumes and to the claims.
Task<> PodWorker::fillVolumes(QString imageRoot, QList<VolumeMount> mounts, VolumeDirectories kept)
{
    VolumeDirectories directories;
    if (!kept.isEmpty()) {
        const QString claim = ownClaimMount(m_paths);
        QD_CO_TRY_ASSIGN(missing, co_await inWorker(m_services.workers, missingIn, claim, kept));
        directories = *missing;
    }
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
    co_return {};
}

} // namespace qd::kube::kubelet
