// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/wal/snapshotter.h"

#include "agent/store/raft/membership.h"
#include "shared/base/bytes.h"
#include "shared/base/crc32c.h"
#include "shared/base/string_utils.h"

namespace qd::wal {

namespace {

constexpr quint64 kMagic = 0x31304e5350414e53ULL; // "SNAPSN01"
const QString kSuffix = QStringLiteral(".snap");
const QString kUnfinished = QStringLiteral(".snap.tmp");
/// One that nobody needs, for the next to be written over it.
const QString kSpare = QStringLiteral("spare.snap.tmp");
constexpr int kKeptBefore = 1;
constexpr qsizetype kPiece = 1024 * 1024;

QString nameOf(raft::Index index)
{
    return hex64(index) + kSuffix;
}

Result<QStringList> namesIn(const Disk &disk)
{
    const auto files = disk.list();
    if (!files)
        return fail(files.error());
    QStringList names;
    for (const QString &file : *files) {
        if (file.endsWith(kSuffix))
            names.append(file);
    }
    names.sort();
    return names;
}

Result<Snapshot> read(Disk &disk, const QString &name)
{
    const auto file = disk.open(name, Disk::Mode::OpenExisting);
    if (!file)
        return fail(file.error());
    auto bytes = (*file)->readAt(0, (*file)->size());
    if (!bytes)
        return fail(bytes.error());
    auto snapshot = Snapshotter::decode(std::move(*bytes));
    if (!snapshot)
        return fail(
            snapshot.error().during(QStringLiteral("cannot read the snapshot %1").arg(name)));
    return snapshot;
}

/// What stands before the state in a file.
QByteArray before(const Snapshot &snapshot)
{
    QByteArray out;
    ByteWriter writer(out);
    writer.number<quint64>(kMagic);
    writer.number<quint64>(snapshot.meta.index);
    writer.number<quint64>(snapshot.meta.term);
    writer.bytes(raft::encodeMembership(snapshot.meta.membership));
    writer.number<quint32>(quint32(snapshot.state.size()));
    return out;
}

/// What stands behind it: the CRC over all.
QByteArray after(const Snapshot &snapshot)
{
    QByteArray out;
    ByteWriter(out).number<quint32>(crc32c(snapshot.state, crc32c(before(snapshot))));
    return out;
}

/// A piece at a time, each made durable when it is asked for: a file system that writes in order
/// lets the log's sync wait for what others wrote before it, and so for one piece at most.
Result<void> write(DiskFile &file, const Snapshot &snapshot, Snapshotter::Syncs syncs)
{
    const QByteArray head = before(snapshot);
    Result<void> done = file.writeAt(0, head);
    qint64 end = head.size();
    for (QByteArrayView left = snapshot.state; done && !left.isEmpty();) {
        const QByteArrayView piece = left.first(std::min(left.size(), kPiece));
        left = left.sliced(piece.size());
        done = file.writeAt(end, piece);
        end += piece.size();
        if (done && !left.isEmpty() && syncs == Snapshotter::Syncs::Pieces)
            done = file.sync();
    }
    const QByteArray tail = after(snapshot);
    if (done)
        done = file.writeAt(end, tail);
    end += tail.size();
    if (done && file.size() != end)
        done = file.resize(end); // it was a longer one
    return done;
}

} // namespace

QByteArray Snapshotter::encode(const Snapshot &snapshot)
{
    return before(snapshot) + snapshot.state + after(snapshot);
}

Result<Snapshot> Snapshotter::decode(QByteArray bytes)
{
    ByteReader reader(bytes);
    Snapshot snapshot;
    const auto magic = reader.number<quint64>();
    snapshot.meta.index = reader.number<quint64>();
    snapshot.meta.term = reader.number<quint64>();
    const QByteArrayView membershipBytes = reader.view();
    const qsizetype size = reader.view().size();
    const qsizetype covered = bytes.size() - reader.left();
    const auto crc = reader.number<quint32>();
    if (!reader.ok() || !reader.atEnd() || magic != kMagic ||
        crc != crc32c(QByteArrayView(bytes).first(covered)))
        return fail(code::corrupt, QStringLiteral("the snapshot is damaged"));
    const auto membership = raft::decodeMembership(membershipBytes);
    if (!membership)
        return fail(membership.error());
    snapshot.meta.membership = *membership;
    // What is around it goes: a state may be large, and is not copied.
    snapshot.state = std::move(bytes);
    snapshot.state.truncate(covered);
    snapshot.state.remove(0, covered - size);
    return snapshot;
}

Result<void> Snapshotter::clean()
{
    const auto files = m_disk.list();
    if (!files)
        return fail(files.error());
    for (const QString &file : *files) {
        if (!file.endsWith(kUnfinished))
            continue;
        if (const auto removed = m_disk.remove(file); !removed)
            return removed;
    }
    return {};
}

Result<void> Snapshotter::save(const Snapshot &snapshot, Syncs syncs)
{
    const QString name = nameOf(snapshot.meta.index);
    const QString unfinished = name.chopped(kSuffix.size()) + kUnfinished;
    // The spare file is the saving thread's own.
    const bool isOver = syncs == Syncs::Pieces && m_disk.rename(kSpare, unfinished).has_value();
    const auto file =
        m_disk.open(unfinished, isOver ? Disk::Mode::OpenExisting : Disk::Mode::CreateNew);
    if (!file)
        return fail(file.error());
    Result<void> done = write(**file, snapshot, syncs);
    if (!done) {
        // Most likely for want of room, which half a file would only take.
        static_cast<void>(m_disk.remove(unfinished));
        return done;
    }
    done = (*file)->sync();
    if (done)
        done = m_disk.rename(unfinished, name);
    if (done)
        done = m_disk.syncFolder();
    return done;
}

Result<Snapshot> Snapshotter::load(raft::Index index) const
{
    auto snapshot = read(m_disk, nameOf(index));
    if (snapshot && snapshot->meta.index != index)
        return fail(
            code::corrupt,
            QStringLiteral("the snapshot %1 is damaged: it contains the snapshot of entry %2")
                .arg(nameOf(index))
                .arg(snapshot->meta.index));
    return snapshot;
}

Result<std::optional<Snapshot>> Snapshotter::loadNewest() const
{
    const auto names = namesIn(m_disk);
    if (!names)
        return fail(names.error());
    if (names->isEmpty())
        return std::optional<Snapshot>();
    auto snapshot = read(m_disk, names->last());
    if (!snapshot)
        return fail(snapshot.error());
    return std::optional<Snapshot>(std::move(*snapshot));
}

Result<void> Snapshotter::removeOld(raft::Index needed, Keep keep)
{
    const auto names = namesIn(m_disk);
    if (!names)
        return fail(names.error());
    const auto first = std::lower_bound(names->begin(), names->end(), nameOf(needed));
    if (keep == Keep::NoOlder) {
        for (auto name = names->begin(); name != first; ++name) {
            if (const auto removed = m_disk.remove(*name); !removed)
                return removed;
        }
        const auto files = m_disk.list();
        return files && files->contains(kSpare) ? m_disk.remove(kSpare) : Result<void>();
    }
    const qsizetype outdated = first - names->begin() - kKeptBefore;
    for (qsizetype i = 0; i + 1 < outdated; ++i) {
        if (const auto removed = m_disk.remove(names->at(i)); !removed)
            return removed;
    }
    if (outdated < 1)
        return {};
    // Durable before it is written over: after a crash its name must not stand for another's bytes.
    const auto spared = m_disk.rename(names->at(outdated - 1), kSpare);
    return spared ? m_disk.syncFolder() : spared;
}

} // namespace qd::wal
