// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/recovery.h"

#include "agent/store/encryption/key_directory.h"
#include "agent/store/raft/membership.h"
#include "agent/store/wal/posix_disk.h"
#include "agent/store/wal/snapshotter.h"
#include "agent/store/wal/wal.h"
#include "shared/base/random.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QCryptographicHash>
#include <QDir>
#include <QFile>
#include <sys/stat.h>

namespace qd::node {

namespace {

/// Nobody waits for anything else: a sync is done when it returns.
class BlockingSyncs final : public wal::SyncRunner {
public:
    void run(std::function<Result<void>()> work, std::function<void(Result<void>)> done) override
    {
        done(work());
    }
};

/// A log that nobody else writes, with its snapshot.
struct OpenLog {
    std::unique_ptr<wal::PosixDisk> disk;
    std::unique_ptr<wal::Wal> log;
    wal::Recovered recovered;
    wal::Snapshot snapshot;

    raft::Index lastIndex() const
    {
        return recovered.entries.empty() ? snapshot.meta.index : recovered.entries.back().index;
    }
    Result<raft::Membership> membership() const
    {
        const auto &entries = recovered.entries;
        const auto config = std::find_if(entries.rbegin(), entries.rend(), [](const auto &entry) {
            return entry.type == raft::EntryType::Config;
        });
        if (config == entries.rend())
            return snapshot.meta.membership;
        return raft::decodeMembership(config->data);
    }
};

Result<OpenLog> openLog(const QString &folder, wal::SyncRunner &syncs)
{
    OpenLog out;
    auto disk = wal::PosixDisk::open(folder);
    if (!disk)
        return fail(disk.error());
    out.disk = std::move(*disk);
    auto log = wal::Wal::open(*out.disk, syncs, &out.recovered);
    if (!log)
        return fail(log.error());
    out.log = std::move(*log);
    auto snapshot = wal::Snapshotter(*out.disk).load(out.recovered.snapshotIndex);
    if (!snapshot)
        return fail(snapshot.error());
    out.snapshot = std::move(*snapshot);
    return out;
}

Result<void> append(wal::Wal &log, const wal::Wal::Batch &batch)
{
    Result<void> outcome = fail(code::internal, QStringLiteral("no response from the log"));
    log.append(batch, [&outcome](const Result<void> &done) { outcome = done; });
    return outcome;
}

Result<void> copyFolder(const QString &from, const QString &to, const QString &filter)
{
    if (!QDir().mkpath(to) || ::chmod(QFile::encodeName(to).constData(), 0700) != 0)
        return fail(code::io, QStringLiteral("cannot create the directory %1").arg(to));
    const QStringList names = QDir(from).entryList({filter}, QDir::Files, QDir::Name);
    for (const QString &name : names) {
        const auto copied =
            copyFile(from + QLatin1Char('/') + name, to + QLatin1Char('/') + name, 0600);
        if (!copied)
            return copied;
    }
    return {};
}

/// The agent may go on writing. Segments first: the snapshot that the newest of them names stays
/// while it is the newest or the one before. When one of them has gone all the same, a new copy is
/// made.
Result<OpenLog> copyLog(const QString &from, const QString &to, wal::SyncRunner &syncs)
{
    constexpr int kAttempts = 5;
    for (int attempt = 1;; ++attempt) {
        QDir(to).removeRecursively();
        Result<void> copied = copyFolder(from, to, QStringLiteral("*.wal"));
        if (copied)
            copied = copyFolder(from, to, QStringLiteral("*.snap"));
        auto log = copied ? openLog(to, syncs) : Result<OpenLog>(fail(copied.error()));
        if (log || attempt == kAttempts)
            return log;
    }
}

/// The same snapshot and entries, in a log that belongs to another member of another cluster.
Result<void> rewrite(const OpenLog &from, const QString &folder, const NodeIdentity &identity)
{
    BlockingSyncs syncs;
    auto disk = wal::PosixDisk::open(folder);
    if (!disk)
        return fail(disk.error());
    if (const auto saved = wal::Snapshotter(**disk).save(from.snapshot); !saved)
        return saved;
    auto log = wal::Wal::create(**disk, syncs, {identity.cluster, identity.self.id});
    if (!log)
        return fail(log.error());
    wal::Wal::Batch batch;
    if (from.snapshot.meta.index > 0)
        batch.marker = {from.snapshot.meta.index, from.snapshot.meta.term};
    batch.entries = &from.recovered.entries;
    batch.hard = from.recovered.hard;
    batch.hard->vote = raft::kNobody;
    return append(**log, batch);
}

Result<void> copyRootKeys(const NodePaths &from, const NodePaths &to)
{
    return encryption::KeyDirectory(to.state).save(encryption::KeyDirectory(from.state).load());
}

Result<LogSummary> summarize(const QString &folder)
{
    QD_TRY_ASSIGN(disk, wal::PosixDisk::open(folder));
    QD_TRY_ASSIGN(recovered, wal::readLog(**disk));
    QD_TRY_ASSIGN(snapshot, wal::Snapshotter(**disk).load(recovered->snapshotIndex));
    const OpenLog log{nullptr, nullptr, *recovered, *snapshot};
    QD_TRY_ASSIGN(membership, log.membership());
    const auto &entries = recovered->entries;
    return LogSummary{
        *membership, entries.empty() ? snapshot->meta.term : entries.back().term, log.lastIndex()};
}

} // namespace

Result<void> makeOnlyMember(const NodePaths &paths, const NodeIdentity &identity, bool isComplete)
{
    BlockingSyncs syncs;
    const auto log = openLog(paths.wal(), syncs);
    if (!log)
        return fail(log.error());
    if (log->recovered.identity != wal::Identity{identity.cluster, identity.self.id})
        return fail(
            code::conflict, QStringLiteral("the log belongs to another member or another cluster"));
    const auto before = log->membership();
    if (!before)
        return fail(before.error());
    // A backup has a new member ID, which its log does not know.
    if (!raft::isMember(*before, identity.self.id)) {
        if (const auto marked = replaceFile(paths.restored(), {}); !marked)
            return fail(uncapitalized(marked.error()));
    }
    const raft::Membership after = onlyOf(*before, identity.self);
    if (after == *before)
        return {};
    if (!isComplete)
        QD_TRY(replaceFile(paths.recovered(), {}).map_error(uncapitalized));
    raft::Entry entry;
    entry.type = raft::EntryType::Config;
    entry.term = log->recovered.hard.term + 1;
    entry.index = log->lastIndex() + 1;
    entry.data = raft::encodeMembership(after);
    const std::vector<raft::Entry> entries{entry};
    wal::Wal::Batch batch;
    batch.entries = &entries;
    batch.hard = raft::HardState{entry.term, raft::kNobody, entry.index};
    return append(*log->log, batch);
}

quint64 successorClusterId(quint64 cluster, const QString &machineId)
{
    const QString text = "successor " + idText(cluster) + machineId;
    const QByteArray digest = QCryptographicHash::hash(text.toLatin1(), QCryptographicHash::Sha256);
    return idFromText(digest.first(sizeof cluster).toHex()) | 1;
}

Result<LogSummary> readLogSummary(const NodePaths &paths)
{
    constexpr int kAttempts = 5; // a running agent may be appending, or deleting a file
    for (int attempt = 1;; ++attempt) {
        auto summary = summarize(paths.wal());
        if (summary || attempt == kAttempts)
            return summary;
    }
}

Result<void> copyMemberState(const NodePaths &paths, const QString &target)
{
    if (QFile::exists(target))
        return fail(code::conflict, QStringLiteral("%1 exists").arg(target));
    NodePaths to;
    to.state = target;
    const auto copyAll = [&]() -> Result<void> {
        QD_TRY(copyFolder(paths.state, target, QFileInfo(paths.identity()).fileName()));
        QD_TRY(copyFolder(paths.pki(), to.pki(), QStringLiteral("*")));
        QD_TRY(copyFolder(paths.wal(), to.wal(), QStringLiteral("*.wal")));
        QD_TRY(copyFolder(paths.wal(), to.wal(), QStringLiteral("*.snap")));
        return copyRootKeys(paths, to);
    };
    auto copied = copyAll();
    if (!copied)
        QDir(target).removeRecursively();
    return copied;
}

raft::Membership onlyOf(const raft::Membership &before, const MemberInfo &survivor)
{
    raft::Membership out;
    out.voters = {survivor.id};
    out.contexts = {{survivor.id, contextOf(survivor)}};
    for (const auto &context : before.contexts) {
        if (context.id == survivor.id)
            out.contexts.front().bytes = context.bytes;
    }
    out.removed = before.removed;
    for (const auto *ids : {&before.voters, &before.outgoing, &before.learners})
        out.removed.insert(out.removed.end(), ids->begin(), ids->end());
    std::sort(out.removed.begin(), out.removed.end());
    out.removed.erase(std::unique(out.removed.begin(), out.removed.end()), out.removed.end());
    std::erase(out.removed, survivor.id);
    return out;
}

Result<bool> makeOnlyMemberOnce(const NodePaths &paths, const NodeIdentity &identity)
{
    if (QFile::exists(paths.madeAlone()))
        return false;
    if (identity.started) {
        if (const auto made = makeOnlyMember(paths, identity); !made)
            return fail(made.error());
    }
    if (const auto marked = replaceFile(paths.madeAlone(), {}); !marked)
        return fail(uncapitalized(marked.error()));
    return identity.started;
}

Result<NodeIdentity> backUp(const NodePaths &paths, const QString &target)
{
    auto identity = loadIdentity(paths);
    if (!identity)
        return fail(identity.error());
    NodePaths to;
    to.state = target;
    if (QDir(target).exists() && !QDir(target).isEmpty())
        return fail(code::conflict, QStringLiteral("%1 is not empty").arg(target));
    const QString scratch = target + QStringLiteral("/copy");
    if (const auto copied = copyFolder(paths.pki(), to.pki(), QStringLiteral("*")); !copied)
        return fail(copied.error());
    SystemRandom random;
    identity->cluster = random.next() | 1;
    identity->self.id = random.next() | 1;
    identity->self.peerUrls.clear();
    identity->peers.clear();
    identity->founders.clear();
    identity->founder = false;
    BlockingSyncs syncs;
    {
        const auto log = copyLog(paths.wal(), scratch, syncs);
        if (!log)
            return fail(log.error());
        if (const auto written = rewrite(*log, to.wal(), *identity); !written)
            return fail(written.error());
    }
    QD_TRY(copyRootKeys(paths, to)); // after the log, whose values may need a key that is new
    if (!QDir(scratch).removeRecursively() ||
        ::chmod(QFile::encodeName(target).constData(), 0700) != 0)
        return fail(code::io, QStringLiteral("cannot finalize %1").arg(target));
    if (const auto saved = saveIdentity(to, *identity); !saved)
        return fail(saved.error());
    return identity;
}

} // namespace qd::node
