// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/uploads/history.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

namespace qd::uploads {
namespace {

bool isValid(const History &history)
{
    if (history.version != 1 || history.versions.size() > kMaxVersions ||
        !history.find(history.current))
        return false;
    const QList<FileState> &first = history.versions.first().files;
    for (const Version &version : history.versions) {
        qint64 bytes = 0; // many paths may name one content
        for (const FileState &file : version.files) {
            if (!file.path.startsWith(u"./project/") || file.size < -1 ||
                file.size > kMaxHistoryBytes ||
                (file.exists() && (!history.contents.contains(file.hash) ||
                                   history.contents[file.hash].size() != (file.size + 2) / 3 * 4)))
                return false;
            bytes += file.size;
        }
        if (bytes > kMaxHistoryBytes || version.files.size() > kMaxTrackedFiles ||
            !std::ranges::equal(version.files, first, {}, &FileState::path, &FileState::path))
            return false;
    }
    return true;
}

/// Forgets the paths on which all versions agree, and the contents that none has.
void dropUnused(History &history)
{
    QList<Version> &versions = history.versions;
    for (qsizetype index = versions.first().files.size() - 1; index >= 0; --index) {
        const tree::Stamp stamp = versions.first().files[index].stamp();
        if (std::ranges::any_of(
                versions, [&](const Version &each) { return each.files[index].stamp() != stamp; }))
            continue;
        for (Version &version : versions)
            version.files.removeAt(index);
    }
    const auto all = std::exchange(history.contents, {});
    for (const Version &version : std::as_const(versions)) {
        for (const FileState &file : version.files) {
            if (file.exists())
                history.contents.insert(file.hash, all[file.hash]);
        }
    }
}

} // namespace

Result<History> History::decode(const QByteArray &bytes)
{
    const auto json =
        kube::parseJsonObject(bytes.size() <= kMaxHistoryBytes ? bytes : QByteArray());
    auto history = api::fromCbor<History>(QCborMap::fromJsonObject(json.value_or(QJsonObject())));
    if (!history || !isValid(*history))
        return fail(
            code::corrupt, "The history of uploaded files is damaged, or from a newer release");
    return history;
}

QByteArray History::encode() const
{
    return kube::toCompactJson(api::toMap(*this).toJsonObject());
}

const Version *History::find(const QString &checksum) const
{
    const auto found = std::ranges::find(versions, checksum, &Version::checksum);
    return found == versions.end() ? nullptr : &*found;
}

const FileState *History::recognize(qsizetype index, tree::Stamp stamp) const
{
    for (const Version &each : versions) {
        const FileState &file = each.files[index];
        if (file.stamp() == stamp && (file.exists() || each.checksum == current))
            return &file;
    }
    return nullptr;
}

FileState History::store(const tree::Entry &entry, const QByteArray &content)
{
    Q_ASSERT(entry.stamp.size == content.size());
    const QString hash = sha256Hex(content);
    contents.insert(hash, QString::fromLatin1(content.toBase64()));
    const auto [mode, user, group] = entry.access;
    return {
        QString::fromStdString(entry.path),
        entry.stamp.size,
        entry.stamp.modifiedNs,
        mode,
        user,
        group,
        hash};
}

void History::add(
    const QString &from, const QString &to, const QList<FileChange> &changes, const Stamps &disk)
{
    Version next{from, versions.isEmpty() ? QList<FileState>() : find(current)->files};
    for (qsizetype index = 0; index < next.files.size(); ++index) {
        if (const FileState *there = recognize(index, disk(next.files[index].path)))
            next.files[index] = *there; // another service may share the file
    }
    // The version that runs becomes the newest but one, so that failed uploads cannot displace it.
    const Version *recorded = find(from);
    const Version running = recorded ? *recorded : next;
    versions.removeIf(
        [&](const Version &each) { return each.checksum == from || each.checksum == to; });
    if (from != to)
        versions += running;
    for (const FileChange &change : changes) {
        const auto known = std::ranges::find(next.files, change.after.path, &FileState::path);
        if (known != next.files.end()) {
            *known = change.after;
            continue;
        }
        next.files += change.after;
        for (Version &each : versions)
            each.files += change.before;
    }
    next.checksum = current = to;
    versions += next;
    dropUnused(*this);
    while (versions.size() > 1 && (!isValid(*this) || encode().size() > kMaxHistoryBytes)) {
        versions.removeFirst();
        dropUnused(*this);
    }
    Q_ASSERT(isValid(*this));
}

Result<QList<FileChange>> History::changesFor(const QString &checksum, const Stamps &disk) const
{
    const QList<FileState> &had = find(current)->files;
    const QList<FileState> &wanted = find(checksum)->files;
    QList<FileChange> changes;
    for (qsizetype index = 0; index < wanted.size(); ++index) {
        const tree::Stamp stamp = disk(wanted[index].path);
        if (had[index].hash == wanted[index].hash || stamp == wanted[index].stamp())
            continue;
        // As in an upload, one conflict holds back all: two versions of a database must not be
        // mixed.
        const FileState *there = recognize(index, stamp);
        if (!there)
            return fail(
                code::conflict,
                "The application has changed ." + wanted[index].path.mid(qstrlen("./project")));
        changes += FileChange{*there, wanted[index]};
    }
    return changes;
}

} // namespace qd::uploads
