// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/upload_history.h"

#include "console/client/app_transfers/selection.h"
#include "shared/base/string_utils.h"
#include "shared/os/text_file.h"

#include <QTemporaryFile>

namespace qd::project {
namespace {

using uploads::FileState;
using uploads::History;

/// The limits up to which a change of a mount restarts its service. A larger one is data.
constexpr qint64 kMaxConfigurationBytes = 768 << 10;
constexpr qsizetype kMaxConfigurationEntries = 1000;

tree::Header headerAt(const RemoteFiles &remote, const std::string &path)
{
    const auto found = remote.find(path);
    return found == remote.end() ? tree::Header() : found->second;
}

bool isConfiguration(const QString &root, const LocalFiles &local)
{
    const std::string start = root.toStdString();
    qint64 bytes = 0;
    qsizetype entries = 0;
    for (auto each = local.lower_bound(start);
         each != local.end() && each->first.starts_with(start); ++each) {
        if (!isPathWithin(QString::fromStdString(each->first), root))
            continue;
        bytes += each->second.hasContent() ? each->second.stamp.size : 0;
        if (++entries > kMaxConfigurationEntries || bytes > kMaxConfigurationBytes)
            return false;
    }
    return true;
}

Result<FileState> storeWhole(History &history, const tree::Entry &entry, const QByteArray &content)
{
    if (content.size() != entry.stamp.size)
        return fail(code::io, shownPath(entry.path) + " was changed during the upload");
    return history.store(entry, content);
}

Task<FileState> remoteState(FileTool tool, History *history, tree::Entry there)
{
    const QString path = QString::fromStdString(there.path);
    QD_CO_TRY_ASSIGN(content, co_await readClaimFile(tool, path, kMaxConfigurationBytes));
    co_return storeWhole(*history, there, content->value_or(QByteArray()));
}

} // namespace

QJsonArray claimMounts()
{
    return QJsonArray() << QJsonObject{{"name", "0"}, {"mountPath", "/claim"}};
}

Task<RemoteFiles> listClaim(FileTool tool, std::function<bool(const std::string &path)> isWanted)
{
    RemoteFiles remote;
    tree::Decoder listing{[&](const tree::Entry &entry) {
        if (isWanted(entry.path))
            remote[entry.path] = entry;
        return tree::Failure();
    }};
    auto reading = tool.receive("list", "/claim", std::bind_front(&tree::Decoder::feed, &listing));
    QD_CO_TRY(co_await reading);
    if (!listing.hasEnded)
        co_return fail(code::io, "The list of the cluster's files is incomplete");
    co_return remote;
}

Task<std::optional<QByteArray>> readClaimFile(FileTool tool, QString path, qsizetype maxBytes)
{
    QByteArray bytes;
    tree::Decoder decoder{[](const tree::Entry &) { return tree::Failure(); }};
    decoder.onContent = [&](std::string_view part, bool) {
        bytes.append(QByteArrayView(part));
        return tree::Failure{bytes.size() > maxBytes ? path.toStdString() + " is too large" : ""};
    };
    const QString mounted = "/claim" + path.mid(1);
    auto reading = tool.receive("read", mounted, std::bind_front(&tree::Decoder::feed, &decoder));
    const auto read = co_await reading;
    if (!read && read.error().text().endsWith(mounted + ": No such file or directory"))
        co_return std::optional<QByteArray>();
    QD_CO_TRY(read);
    co_return std::optional(bytes);
}

Task<> writeClaimFile(FileTool tool, QString path, QByteArray bytes)
{
    QTemporaryFile file;
    if (!file.open() || file.write(bytes) != bytes.size() || !file.flush())
        co_return fail(code::io, "Cannot write a temporary file: " + file.errorString());
    std::vector<tree::Entry> entries;
    const auto add = [&entries](const tree::Entry &entry) {
        entries.emplace_back(entry).access = {0600, 0, 0};
        return tree::Failure();
    };
    QD_CO_TRY(resultOf(tree::scan(file.fileName().toStdString(), path.toStdString(), add)));
    auto sending = tool.send(kWriteClaim, entries, {});
    co_return co_await sending;
}

QList<ServiceFiles> servicesWithHistory(const compose::Project &project, const deploy::Plan &plan)
{
    const auto checksumOf = [](const QJsonObject &workload) {
        return kube::annotationOf(deploy::podOf(workload), uploads::kChecksum);
    };
    QList<ServiceFiles> services;
    for (const deploy::Change &change : plan.changes) {
        ServiceFiles files{
            serviceOf(change.object), checksumOf(change.before), checksumOf(change.object)};
        for (const compose::Upload &upload : project.uploads) {
            if (upload.service == files.service)
                files.roots += "./" + upload.path;
        }
        if (change.action != deploy::Change::Delete &&
            !(files.from.isEmpty() && files.to.isEmpty()))
            services += files;
    }
    return services;
}

Task<> loadHistory(FileTool tool, ServiceFiles *service)
{
    QD_CO_TRY_ASSIGN(
        bytes,
        co_await readClaimFile(tool, History::pathOf(service->service), uploads::kMaxHistoryBytes));
    if (!*bytes)
        co_return {};
    QD_CO_TRY_ASSIGN(history, History::decode(**bytes));
    service->history = *history;
    if (service->from.isEmpty()) // as after `down`
        service->from = history->current;
    for (const FileState &file : history->versions.first().files)
        service->tracked.insert(file.path.toStdString());
    co_return {};
}

void noteRollbacks(Ledger &ledger, const History &history, const RemoteFiles &remote)
{
    const QList<FileState> files = history.versions.value(0).files;
    for (qsizetype index = 0; index < files.size(); ++index) {
        const std::string path = files[index].path.toStdString();
        const tree::Header there = headerAt(remote, path);
        const FileState *known = history.recognize(index, there.stamp);
        if (known && !known->exists())
            ledger.erase(path);
        else if (known && ledger[path].stamp != there.stamp)
            ledger[path] = {
                there.stamp, {}, there.access, QByteArray::fromHex(known->hash.toLatin1())};
    }
}

std::vector<tree::Entry>
configurationEntries(const ServiceFiles &service, const UploadPlan &plan, const LocalFiles &local)
{
    QStringList roots = service.roots;
    roots.removeIf([&local](const QString &root) { return !isConfiguration(root, local); });
    std::vector<tree::Entry> entries;
    for (const tree::Entry &entry : plan.entries) {
        const QString path = QString::fromStdString(entry.path);
        const bool isDeletion = entry.type == tree::Type::Removal && !local.contains(entry.path);
        // The first copy of a mount may be data that exists nowhere else by now.
        const auto isIn = [&](const QString &root) {
            const auto earlier = plan.before.find(root.toStdString());
            return isPathWithin(path, root) && earlier != plan.before.end() &&
                   earlier->second.stamp != tree::Stamp();
        };
        if ((entry.type == tree::Type::File || isDeletion) && path.toStdString() == entry.path &&
            std::ranges::any_of(roots, isIn))
            entries.push_back(entry);
    }
    return entries;
}

Task<> recordUpload(
    FileTool tool, ServiceFiles service, std::vector<tree::Entry> entries,
    const RemoteFiles *remote)
{
    History &history = service.history;
    const bool isNews =
        !entries.empty() || (!history.versions.isEmpty() && history.current != service.to);
    if (service.from.isEmpty() || !isNews)
        co_return {};
    QList<uploads::FileChange> changes;
    for (const tree::Entry &entry : entries) {
        const tree::Entry there{headerAt(*remote, entry.path), entry.path};
        const bool isFile = there.type == tree::Type::File;
        if (isFile ? there.stamp.size > kMaxConfigurationBytes : there.type != tree::Type::End)
            continue;
        Result<FileState> before = FileState{QString::fromStdString(entry.path)};
        Result<FileState> after = before;
        if (isFile && !service.tracked.contains(entry.path))
            before = co_await remoteState(tool, &history, there);
        if (entry.type == tree::Type::File)
            after = readFileBytes(QString::fromStdString(entry.source), kMaxConfigurationBytes)
                        .and_then([&](const QByteArray &content) {
                            return storeWhole(history, entry, content);
                        });
        QD_CO_TRY(before);
        QD_CO_TRY(after);
        changes += uploads::FileChange{*before, *after};
    }
    history.add(service.from, service.to, changes, [remote](const QString &path) {
        return headerAt(*remote, path.toStdString()).stamp;
    });
    co_return co_await writeClaimFile(tool, History::pathOf(service.service), history.encode());
}

} // namespace qd::project
