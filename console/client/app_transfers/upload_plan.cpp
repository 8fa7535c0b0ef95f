// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_transfers/upload_plan.h"

#include <QDataStream>
#include <QIODevice>

namespace qd::project {
namespace {

using tree::Type;

constexpr qint32 kLedgerVersion = 1;

enum class Verdict { Unchanged, Adopt, Create, Replace, FillMountPoint, Conflict };

template <class Map>
Map::mapped_type lookUp(const Map &map, const std::string &path)
{
    const auto found = map.find(path);
    return found == map.end() ? typename Map::mapped_type() : found->second;
}

/// Outside Linux, a download keeps only the milliseconds of a file's time.
bool isCopyOf(const tree::Stamp &local, const tree::Stamp &original)
{
    return local == original ||
           local == tree::Stamp{original.size, original.modifiedNs / 1'000'000 * 1'000'000};
}

Verdict judge(const LocalFile &local, const tree::Header &remote, const Uploaded &last)
{
    const bool isKnown = last.stamp != tree::Stamp();
    const bool isDirectory = local.type == Type::Directory;
    if (isDirectory && remote.type == Type::Directory)
        return Verdict::Adopt;
    if (isCopyOf(local.stamp, last.stamp) || (!local.hash.isEmpty() && local.hash == last.hash))
        return Verdict::Unchanged;
    if (remote.type == Type::End)
        return Verdict::Create;
    if (remote.type == local.type && isCopyOf(local.stamp, remote.stamp))
        return Verdict::Adopt;
    if (remote.stamp == last.stamp && remote.type != Type::Directory)
        return Verdict::Replace;
    // Mounting a Secret's file, or a source that was missing, has left an empty file or directory.
    const bool isMountPoint = !isKnown && remote.stamp.size == 0 && remote.access.user == 0;
    return isMountPoint ? Verdict::FillMountPoint : Verdict::Conflict;
}

QString someOf(const QStringList &paths)
{
    const QString more = QStringLiteral(" and %1 more").arg(paths.size() - 3);
    return paths.mid(0, 3).join(u", ") + (paths.size() > 3 ? more : QString());
}

void planSending(UploadPlan &plan, tree::Entry entry, const tree::Header &remote, Verdict verdict)
{
    plan.before[entry.path].pending = entry.stamp;
    entry.replaces = remote.stamp;
    if (verdict == Verdict::Replace) // as an edit in place keeps the owner
        entry.access = {entry.access.mode, remote.access.user, remote.access.group};
    if (verdict != Verdict::Create && entry.type != remote.type) {
        // Only an empty directory can be removed.
        const auto stamp = remote.type == Type::Directory ? tree::kAnyStamp : remote.stamp;
        plan.entries.push_back({{Type::Removal, {}, {0, 0}, stamp}, entry.path});
        entry.replaces = {};
    }
    Q_ASSERT(entry.replaces != tree::kAnyStamp);
    plan.entries.push_back(entry);
}

/// Null if the path is in none of the scanned sources.
const LocalFile *nearestParent(const LocalFiles &local, std::string path)
{
    while (path.find('/') != std::string::npos && !local.contains(path))
        path.erase(path.rfind('/'));
    const auto found = local.find(path);
    return found == local.end() ? nullptr : &found->second;
}

/// A file that was deleted locally may now be the only copy, unless no service can write there.
void planDeletions(UploadPlan &plan, const LocalFiles &local, const RemoteFiles &remote)
{
    QStringList kept;
    for (const auto &[path, last] : plan.before) {
        if (local.contains(path))
            continue;
        const tree::Header there = lookUp(remote, path);
        const bool isUploaded =
            there.type != Type::Directory && there.type != Type::End && there.stamp == last.stamp;
        if (isDeletable(local, path)) {
            plan.after.erase(path); // whatever stays there is the application's
            if (isUploaded)
                plan.entries.push_back({{Type::Removal, {}, {0, 0}, there.stamp}, path});
        } else if (isUploaded && nearestParent(local, path)) {
            kept += shownPath(path);
        }
    }
    if (!kept.isEmpty())
        plan.warnings += "Deleted here, but kept in the cluster: " + someOf(kept);
}

auto numbersOf(auto &file)
{
    return std::array{&file.stamp.size,         &file.stamp.modifiedNs, &file.pending.size,
                      &file.pending.modifiedNs, &file.access.mode,      &file.access.user,
                      &file.access.group};
}

} // namespace

QString shownPath(const std::string &path)
{
    const QString shown = "./" + QString::fromStdString(path).section(u'/', 2);
    return QString(shown).replace("./_parent/", "../").replace("/_parent/", "/../");
}

bool isDeletable(const LocalFiles &local, const std::string &path)
{
    const LocalFile *parent = nearestParent(local, path);
    return parent && !parent->isWritable;
}

Result<UploadPlan> planUpload(const LocalFiles &local, const RemoteFiles &remote, Ledger ledger)
{
    for (auto &[path, last] : ledger) {
        const tree::Header there = lookUp(remote, path);
        if (std::exchange(last.pending, {}) == there.stamp && there.type != Type::End)
            last = {there.stamp, {}, there.access};
    }
    // A mix of two versions would corrupt a database, and new services must not run on old files.
    QStringList conflicts;
    for (const auto &[path, file] : local) {
        if (judge(file, lookUp(remote, path), lookUp(ledger, path)) == Verdict::Conflict)
            conflicts += shownPath(path);
    }
    if (!conflicts.isEmpty())
        return fail(
            code::badInput,
            "The cluster has its own version of " + someOf(conflicts) +
                ", so nothing was uploaded or deployed. Copy the right version either way with "
                "qdctl compose cp, or remove the other one");

    UploadPlan plan{ledger, ledger};
    for (const auto &[path, file] : local) {
        const tree::Header there = lookUp(remote, path);
        const Uploaded last = lookUp(ledger, path);
        const Verdict verdict = judge(file, there, last);
        if (verdict != Verdict::Unchanged && verdict != Verdict::Adopt)
            planSending(plan, file, there, verdict);
        else if (
            last.stamp == file.stamp && last.access != file.access && there.type == file.type &&
            file.type != Type::Link)
            plan.entries.push_back({{Type::NewAccess, file.access, {0, 0}}, path});
        if (verdict != Verdict::Unchanged || last.stamp == file.stamp)
            plan.after[path] = {file.stamp, {}, file.access, file.hash};
        if (verdict == Verdict::Adopt && file.type == Type::File)
            plan.after[path].stamp = there.stamp;
    }
    planDeletions(plan, local, remote);
    return plan;
}

qint64 roomFor(const std::vector<tree::Entry> &entries)
{
    constexpr qint64 blockBytes = 4096;
    qint64 blocks = 0;
    for (const tree::Entry &entry : entries) {
        if (entry.type == Type::Directory)
            ++blocks;
        else if (entry.hasContent())
            blocks += (entry.stamp.size + blockBytes - 1) / blockBytes;
    }
    return blocks * blockBytes;
}

QByteArray encodeLedger(const Ledger &ledger)
{
    QByteArray bytes;
    QDataStream out(&bytes, QIODevice::WriteOnly);
    out << kLedgerVersion;
    for (const auto &[path, file] : ledger) {
        out << QByteArray::fromStdString(path) << file.hash;
        for (const int64_t *number : numbersOf(file))
            out << qint64(*number);
    }
    return bytes;
}

Result<Ledger> decodeLedger(const QByteArray &bytes)
{
    QDataStream in(bytes);
    qint32 version = 0;
    in >> version;
    Ledger ledger;
    while (version == kLedgerVersion && in.status() == QDataStream::Ok && !in.atEnd()) {
        QByteArray path;
        Uploaded file;
        in >> path >> file.hash;
        for (qint64 value = 0; int64_t * number : numbersOf(file)) {
            in >> value;
            *number = value;
        }
        ledger[path.toStdString()] = file;
    }
    if (version != kLedgerVersion || in.status() != QDataStream::Ok)
        return fail(
            code::corrupt, "The record of earlier uploads is damaged, or from a newer release");
    return ledger;
}

} // namespace qd::project
