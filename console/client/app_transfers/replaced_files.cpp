// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/replaced_files.h"

#include "console/client/app_transfers/upload_history.h"
#include "console/client/app_transfers/upload_manifest.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

#include <QFileInfo>
#include <QTemporaryFile>

namespace qd::project {
namespace {

using tree::Type;

constexpr std::string_view kReplacedRoot = "./replaced/";

/// "./replaced/ID" of a path in or below it.
std::string uploadDirectoryOf(const std::string &path)
{
    return path.substr(0, path.find('/', kReplacedRoot.size()));
}

/// By the directory's time, which is the node's. The ID has that of the client that uploaded.
QDateTime keptUntil(const RemoteFiles &remote, const std::string &path)
{
    const auto directory = remote.find(uploadDirectoryOf(path));
    if (directory == remote.end())
        return QDateTime::currentDateTimeUtc().addDays(kReplacedFilesLifetime.count());
    return QDateTime::fromMSecsSinceEpoch(directory->second.stamp.modifiedNs / 1'000'000, Qt::UTC)
        .addDays(kReplacedFilesLifetime.count());
}

/// Copies one file by way of this machine.
Task<> copyInClaim(FileTool tool, std::string from, std::string to)
{
    QTemporaryFile file;
    tree::Access access;
    tree::Decoder decoder{[&access](const tree::Entry &entry) {
        access = entry.access;
        return tree::Failure();
    }};
    decoder.onContent = [&file](std::string_view bytes, bool) {
        const bool isWritten =
            file.write(QByteArrayView(bytes).toByteArray()) == std::ssize(bytes) && file.flush();
        return tree::Failure{isWritten ? "" : "Cannot write a temporary file"};
    };
    if (!file.open())
        co_return fail(code::io, "Cannot write a temporary file: " + file.errorString());
    const QString mounted = QString::fromStdString("/claim" + from.substr(1));
    auto reading = tool.receive("read", mounted, std::bind_front(&tree::Decoder::feed, &decoder));
    QD_CO_TRY(co_await reading);

    std::vector<tree::Entry> entries;
    const auto add = [&](const tree::Entry &entry) {
        entries.emplace_back(entry).access = access;
        return tree::Failure();
    };
    QD_CO_TRY(resultOf(tree::scan(file.fileName().toStdString(), to, add)));
    auto sending = tool.send(kWriteClaim, entries, {});
    co_return co_await sending;
}

Task<> removeReplaced(
    FileTool tool, const RemoteFiles *remote, std::function<bool(const std::string &)> isDue)
{
    std::vector<tree::Entry> removals;
    for (auto each = remote->rbegin(); each != remote->rend(); ++each) { // a directory comes last
        if (isReplacedPath(each->first) && isDue(each->first))
            removals.push_back({{Type::Removal, {}, {0, 0}}, each->first});
    }
    if (removals.empty())
        co_return {};
    auto sending = tool.send(kWriteClaim, removals, {});
    co_return co_await sending;
}

using ReplacedWork = std::function<Task<>(FileTool tool, const RemoteFiles *replaced)>;

Task<> listAndRun(QString upload, ReplacedWork work, FileTool tool)
{
    QD_CO_TRY_ASSIGN(replaced, co_await listClaim(tool, isReplacedPath));
    if (!upload.isEmpty() &&
        (upload.contains(u'/') ||
         !replaced->contains(std::string(kReplacedRoot) + upload.toStdString())))
        co_return fail(
            code::notFound, "Unknown upload \"" + upload + "\"; qdctl compose replaced lists them");
    co_return co_await work(tool, &*replaced);
}

/// Runs `work` in a pod with the claim. Fails if `upload` is neither empty nor known.
Task<> withReplaced(kubeclient::Client client, QString ns, QString upload, ReplacedWork work)
{
    auto reading = client.get(deploy::claimResource(), ns, compose::kProjectClaim);
    if (const auto claim = co_await reading; !claim)
        co_return fail(claim.error().during("Cannot find the uploaded files of " + ns));
    QJsonObject volume{{"name", "0"}};
    kube::setAt(volume, "persistentVolumeClaim.claimName", compose::kProjectClaim);
    const QJsonObject spec{{"volumes", QJsonArray() << volume}};
    auto running =
        withToolPod(client, ns, spec, claimMounts(), std::bind_front(listAndRun, upload, work));
    co_return co_await running;
}

Task<> collect(QList<ReplacedFile> *files, FileTool, const RemoteFiles *replaced)
{
    for (const auto &[path, header] : *replaced) {
        const std::string directory = uploadDirectoryOf(path);
        if (header.type != Type::Directory)
            *files += ReplacedFile{
                QString::fromStdString(directory.substr(kReplacedRoot.size())),
                shownPath('.' + path.substr(directory.size())), header.stamp.size,
                keptUntil(*replaced, path)};
    }
    co_return {};
}

Task<> download(QString upload, QString directory, FileTool tool, const RemoteFiles *)
{
    tree::Unpacker unpacker({directory.toStdString(), "."});
    const QString source = "/claim/replaced/" + upload + "/project";
    auto reading = tool.receive("read", source, std::bind_front(&tree::Unpacker::feed, &unpacker));
    QD_CO_TRY(co_await reading);
    co_return unpacker.hasEnded() ? Result<void>() : fail(code::io, "The download is incomplete");
}

} // namespace

bool isReplacedPath(const std::string &path)
{
    return path.starts_with(kReplacedRoot);
}

Task<QString>
keepReplaced(FileTool tool, const std::vector<tree::Entry> *entries, const RemoteFiles *remote)
{
    std::vector<std::string> paths;
    std::vector<tree::Entry> links;
    for (const tree::Entry &entry : *entries) {
        if (entry.replaces.size < 0 || !remote->contains(entry.path)) // nothing, or a directory
            continue;
        paths.push_back(entry.path);
        links.push_back({{Type::HardLink, {}, {0, 0}}, entry.path});
    }
    if (paths.empty())
        co_return QString();

    // A hard link takes no time or space, and the file stays in place until it is replaced.
    const QString id = QDateTime::currentDateTimeUtc().toString("yyyyMMdd-HHmmss-") + randomHex(2);
    const QStringList arguments{"/claim", "replaced/" + id, "upload"};
    auto linking = tool.send(arguments, links, {});
    if (const auto linked = co_await linking; !linked) { // the volume has no hard links
        const std::string directory = std::string(kReplacedRoot) + id.toStdString();
        for (const std::string &path : paths) {
            // The tool would read what a symbolic link leads to, and the link itself has no data.
            if (remote->at(path).type == Type::File)
                QD_CO_TRY(co_await copyInClaim(tool, path, directory + path.substr(1)));
        }
    }
    co_return "Replaced or deleted in the cluster: " + namePaths(paths) +
        ". For 7 days, get them back with: qdctl compose replaced " + id + " --to DIRECTORY";
}

Task<> expireReplaced(FileTool tool, const RemoteFiles *remote)
{
    const QDateTime now = QDateTime::currentDateTimeUtc();
    return removeReplaced(std::move(tool), remote, [remote, now](const std::string &path) {
        return keptUntil(*remote, path) < now;
    });
}

Task<QList<ReplacedFile>> listReplaced(kubeclient::Client client, QString ns)
{
    QList<ReplacedFile> files;
    auto listing = withReplaced(client, ns, {}, std::bind_front(collect, &files));
    QD_CO_TRY(co_await listing);
    co_return files;
}

Task<> fetchReplaced(kubeclient::Client client, QString ns, QString upload, QString directory)
{
    // Old versions must not overwrite the local files.
    QD_CO_TRY(require(!QFileInfo::exists(directory), directory + " exists; name a new directory"));
    auto fetching = withReplaced(client, ns, upload, std::bind_front(download, upload, directory));
    co_return co_await fetching;
}

Task<> deleteReplaced(kubeclient::Client client, QString ns, QString upload)
{
    const auto isOfUpload = [id = upload.toStdString()](const std::string &path) {
        return uploadDirectoryOf(path).substr(kReplacedRoot.size()) == id;
    };
    return withReplaced(
        std::move(client), std::move(ns), upload,
        [isOfUpload](FileTool tool, const RemoteFiles *replaced) {
            return removeReplaced(std::move(tool), replaced, isOfUpload);
        });
}

} // namespace qd::project
