// SPDX-License-Identifier: GPL-3.0-or-later
// A service must run on the files that the project has now. The converter sees to that for small
// mounts, whose checksums it puts into the pod template. This does the same for those that are too
// large to read in a conversion.
//
// The version follows from the local files, and not from what an upload sends. So the service is
// still replaced if an earlier `up` has uploaded them, and was then interrupted.
#include "console/client/app_transfers/project.h"
#include "console/client/app_transfers/selection.h"
#include "console/client/app_transfers/upload_plan.h"
#include "shared/async/file_worker.h"
#include "shared/base/string_utils.h"
#include "shared/formats/tree/disk.h"
#include "shared/os/files.h"
#include "shared/protocol/application/workloads.h"

#include <QCryptographicHash>

namespace qd::project {
namespace {

constexpr const char *kFilesVersion = "quarterdeck/checksum-directories";
/// So much of a directory counts by its content, and the rest by its times. A new checkout of an
/// ordinary project thus restarts nothing, and a media library is not read.
constexpr qint64 kMaxComparedBytes = 64 << 20;

/// Empty if it has no files. One that cannot be read has a version too, and upload() reports it.
QByteArray versionOfSource(const QString &source, const QString &git, const CancelFlag &isCancelled)
{
    std::map<std::string, tree::Entry> files; // sorted, unlike the scan
    const auto add = [&](const tree::Entry &entry) -> tree::Failure {
        if (entry.type == tree::Type::File || entry.type == tree::Type::Link)
            files[entry.path] = entry;
        return {isCancelled || files.size() > kMaxUploadEntries ? "Too many files" : ""};
    };
    const tree::Failure failure = tree::scan(source.toStdString(), ".", add, git.toStdString());

    QCryptographicHash hash(QCryptographicHash::Sha256);
    hash.addData(failure.message);
    qint64 budget = kMaxComparedBytes;
    for (auto &[path, file] : files) {
        if (file.type == tree::Type::Link) {
            hash.addData(tree::linkTargetOf(file).value_or(""));
            file.stamp = {};
        } else if (file.stamp.size <= budget && !isCancelled) {
            budget -= file.stamp.size;
            const FileDescriptor input = tree::openSource(file);
            hash.addData(input.isValid() ? readUpTo(input.get(), file.stamp.size) : QByteArray());
            file.stamp.modifiedNs = 0;
        }
        file.access = {file.access.mode & 0100}; // the rest differs between checkouts
        hash.addData(tree::encode(file));
    }
    return files.empty() ? QByteArray() : hash.result();
}

} // namespace

Task<compose::Project> withFileVersions(compose::Project project, QList<QJsonObject> deployed)
{
    QHash<QString, QByteArray> versions; // by source
    for (QJsonObject &object : project.objects) {
        if (deploy::podOf(object).isEmpty())
            continue;
        const bool isJob = kube::stringAt(object, "kind") == u"Job";
        QByteArray all;
        for (const compose::WatchedSource &each : std::as_const(project.watched)) {
            if (each.service != serviceOf(object) || (each.isInPlace && !isJob))
                continue;
            if (!versions.contains(each.source)) {
                auto reading = onWorker<QByteArray>(
                    std::bind_front(versionOfSource, each.source, project.directory + "/.git"));
                QD_CO_TRY_ASSIGN(version, co_await reading);
                versions.insert(each.source, *version);
            }
            all += versions[each.source];
        }

        // The cluster keeps the files that Git lacks, or that were moved away after their upload.
        const QJsonObject earlier = deploy::podOf(applications::twinIn(deployed, object));
        const QString version =
            all.isEmpty() ? kube::annotationOf(earlier, kFilesVersion) : sha256Hex(all).left(12);
        if (!version.isEmpty())
            kube::setEntry(object, "spec.template.metadata.annotations", kFilesVersion, version);
    }
    co_return project;
}

} // namespace qd::project
