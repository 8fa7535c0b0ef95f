// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/uploaded_files.h"

#include "agent/containers/native/root_directory.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/protocol/uploads/history.h"

#include <fcntl.h>
#include <mutex>
#include <sys/stat.h>

namespace qd::kube::kubelet {
namespace {

constexpr QLatin1String kProjectVolume("project-directories");

std::optional<struct stat> statIn(const nativeruntime::RootDirectory &root, const QString &path)
{
    struct stat about {};
    const auto file = root.resolve(path, O_NOFOLLOW);
    return file && fstat(file->get(), &about) == 0 ? std::optional(about) : std::nullopt;
}

std::string
streamOf(const uploads::FileState &file, const QByteArray &content, tree::Stamp replaced)
{
    tree::Header header{tree::Type::Removal, {}, {0, 0}, replaced};
    if (file.exists())
        header = {
            tree::Type::File,
            {file.mode & ACCESSPERMS, file.user, file.group},
            {content.size(), file.modifiedNs},
            replaced};
    return tree::encode({header, file.path.toStdString()}) +
           (file.exists() ? content.toStdString() : "");
}

} // namespace

bool hasUploadedFiles(const QJsonObject &pod)
{
    const auto isProjectClaim = [](const QJsonObject &volume) {
        return stringAt(volume, "name") == kProjectVolume &&
               stringAt(volume, "persistentVolumeClaim.claimName") == kProjectVolume &&
               !boolAt(volume, "persistentVolumeClaim.readOnly");
    };
    return !annotationOf(pod, uploads::kChecksum).isEmpty() &&
           std::ranges::any_of(objectsAt(pod, "spec.volumes"), isProjectClaim);
}

/// Pods can write to the claim, so nothing in it is trusted, and no link leads out of it.
Result<void> restoreUploadedFiles(const PodPaths &paths, const QJsonObject &pod)
{
    const QString claim = paths.run + "/volumes/" + kProjectVolume;
    const QString path = uploads::History::pathOf(composepod::serviceOf(pod));
    static std::mutex mutex; // replicas start together, and the claim's lock does not wait
    const std::lock_guard lock(mutex);
    QD_TRY_ASSIGN(root, nativeruntime::RootDirectory::open(claim));
    if (const auto about = statIn(*root, path); !about || about->st_uid != 0)
        return {};
    auto history =
        root->readFile(path, uploads::kMaxHistoryBytes).and_then(uploads::History::decode);
    QD_TRY(history);
    const QString wanted = annotationOf(pod, uploads::kChecksum);
    if (wanted == history->current)
        return {};
    if (!history->find(wanted))
        return fail(code::notFound, "The claim does not have the files of this revision");
    const auto stampAt = [&root](const QString &file) {
        const auto about = statIn(*root, file);
        return about ? tree::stampOf(*about) : tree::Stamp();
    };
    QD_TRY_ASSIGN(changes, history->changesFor(wanted, stampAt));
    std::string files;
    for (const auto &[before, after] : *changes)
        files += streamOf(
            after, QByteArray::fromBase64(history->contents.value(after.hash).toLatin1()),
            before.stamp());
    history->current = wanted;
    const std::string record =
        streamOf({.path = path, .size = 0, .mode = 0600}, history->encode(), tree::kAnyStamp);
    for (const std::string &stream : {files, record}) { // the end of each syncs it
        tree::Unpacker unpacker({claim.toStdString(), ".", true, true, false});
        if (const auto failure = unpacker.feed(stream + tree::encode({})))
            return fail(code::io, QString::fromStdString(failure.message));
    }
    return {};
}

} // namespace qd::kube::kubelet
