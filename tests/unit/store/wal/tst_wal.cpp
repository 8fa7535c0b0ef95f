// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/wal/posix_disk.h"
#include "agent/store/wal/segment_reader.h"
#include "agent/store/wal/snapshotter.h"
#include "agent/store/wal/wal.h"
#include "tests/support/proof.h"
#include "tests/support/time_bound.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>
#include <QTemporaryDir>
#include <QtEndian>
#include <condition_variable>
#include <mutex>
#include <thread>

using namespace qd;
using namespace qd::wal;

namespace {

/// Keeps syncs until the test lets them run; can make one fail.
class HeldSyncs final : public SyncRunner {
public:
    void run(std::function<Result<void>()> work, std::function<void(Result<void>)> done) override
    {
        m_jobs.emplace_back(std::move(work), std::move(done));
    }
    bool runOne()
    {
        if (m_jobs.empty())
            return false;
        const auto [work, done] = std::move(m_jobs.front());
        m_jobs.pop_front();
        Result<void> result = work();
        if (std::exchange(failNext, false))
            result = fail(code::io, QStringLiteral("the disk is broken"));
        done(result);
        return true;
    }
    void runAll()
    {
        for (int i = 0; i < 10'000 && runOne(); ++i) {
        }
    }
    bool failNext = false;

private:
    std::deque<std::pair<std::function<Result<void>()>, std::function<void(Result<void>)>>> m_jobs;
};

const Identity kWho{7, 1};

raft::Entry entry(raft::Index index, raft::Term term = 1, const QByteArray &data = "value")
{
    return {term, index, raft::EntryType::Command, data};
}

struct Folder {
    QTemporaryDir temp;
    QString path = temp.filePath(QStringLiteral("wal"));
    std::unique_ptr<PosixDisk> disk = std::move(*PosixDisk::open(path));
    HeldSyncs syncs;

    std::unique_ptr<Wal> create() { return std::move(*Wal::create(*disk, syncs, kWho)); }
    int write(Wal &wal, const std::vector<raft::Entry> &entries)
    {
        Wal::Batch batch;
        batch.entries = &entries;
        int acknowledged = 0;
        wal.append(batch, [&](const Result<void> &result) { acknowledged += result ? 1 : 0; });
        syncs.runAll();
        return acknowledged;
    }
    QString lastSegment() const
    {
        return QDir(path).filePath(QDir(path).entryList({QStringLiteral("*.wal")}).last());
    }
    QByteArray bytes(const QString &file) const
    {
        QFile f(file);
        return f.open(QIODevice::ReadOnly) ? f.readAll() : QByteArray();
    }
    void overwrite(const QString &file, qint64 at, const QByteArray &with) const
    {
        QFile f(file);
        if (f.open(QIODevice::ReadWrite) && f.seek(at))
            f.write(with);
    }
};

} // namespace

class TestWal : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void whatWasAcknowledgedIsThereAfterAReopen()
    {
        Folder folder;
        QCOMPARE(folder.write(*folder.create(), {entry(1), entry(2), entry(3)}), 1);
        Recovered recovered;
        const auto again = Wal::open(*folder.disk, folder.syncs, &recovered);
        QVERIFY(again.has_value());
        QCOMPARE(recovered.identity, kWho);
        QCOMPARE(recovered.entries.size(), size_t(3));
        QCOMPARE(recovered.entries.back(), entry(3));
        QVERIFY(!recovered.tornTail);
    }

    void aConflictingSuffixIsOverwritten()
    {
        Folder folder;
        const auto wal = folder.create();
        folder.write(*wal, {entry(1), entry(2), entry(3)});
        folder.write(*wal, {entry(2, 2, "other")});
        const auto dump = inspect(*folder.disk);
        QVERIFY(dump.has_value());
        QCOMPARE(dump->size(), size_t(2));
        QCOMPARE(dump->back().term, raft::Term(2));
    }

    void oneSyncCoversAllThatCameWhileTheLastOneRan()
    {
        Folder folder;
        const auto wal = folder.create();
        const quint64 before = wal->syncCount();
        int acknowledged = 0;
        std::vector<std::vector<raft::Entry>> batches;
        for (raft::Index i = 1; i <= 50; ++i)
            batches.push_back({entry(i)});
        for (const auto &entries : batches) {
            Wal::Batch batch;
            batch.entries = &entries;
            wal->append(batch, [&](const Result<void> &result) { acknowledged += result ? 1 : 0; });
        }
        QCOMPARE(acknowledged, 0);
        folder.syncs.runOne();
        QCOMPARE(acknowledged, 1);
        folder.syncs.runAll();
        QCOMPARE(acknowledged, 50);
        QCOMPARE(wal->syncCount() - before, quint64(2));
    }

    void anUnfinishedLastRecordIsAcceptedAsTorn()
    {
        QD_PROVES("R-18");
        Folder folder;
        folder.write(*folder.create(), {entry(1), entry(2, 1, QByteArray(4'000, 'x'))});
        // Of the second entry only the first sector reached the disk.
        const qint64 at = folder.bytes(folder.lastSegment()).indexOf(QByteArray(600, 'x'));
        folder.overwrite(folder.lastSegment(), (at / 512 + 1) * 512, QByteArray(8'192, '\0'));
        Recovered recovered;
        QVERIFY(Wal::open(*folder.disk, folder.syncs, &recovered).has_value());
        QVERIFY(recovered.tornTail);
        QCOMPARE(recovered.entries.size(), size_t(1));
    }

    /// The sector that never reached the disk may have held nothing of the record but zeros: the
    /// record is whole then, though what fills it up is missing.
    void aRecordWhoseLastSectorHeldZerosIsSoundWithoutIt()
    {
        QD_PROVES("R-18");
        int whole = 0;
        for (int length = 350; length < 390; ++length) {
            Folder folder;
            folder.write(
                *folder.create(), {entry(1, 1, QByteArray(length, 'x') + QByteArray(21, '\0'))});
            folder.overwrite(folder.lastSegment(), 512, QByteArray(512, '\0'));
            for (int start = 0; start < 2; ++start) { // the second reads what the first has left
                Recovered recovered;
                const auto opened = Wal::open(*folder.disk, folder.syncs, &recovered);
                QVERIFY2(opened.has_value(), qPrintable(QString::number(length)));
                whole += recovered.entries.size() == 1 ? 1 : 0;
            }
        }
        QVERIFY(whole > 0 && whole < 80);
    }

    void aDamagedMiddleIsRefusedWithItsPlace()
    {
        QD_PROVES("R-18");
        Folder folder;
        const auto wal = folder.create();
        folder.write(*wal, {entry(1, 1, "the first value")});
        folder.write(*wal, {entry(2)});
        const QString segment = folder.lastSegment();
        const qint64 at = folder.bytes(segment).indexOf("the first value");
        QVERIFY(at > 0);
        folder.overwrite(segment, at, "THE");
        Recovered recovered;
        const auto opened = Wal::open(*folder.disk, folder.syncs, &recovered);
        QVERIFY(!opened.has_value());
        QCOMPARE(opened.error().code, code::corrupt);
        QVERIFY(opened.error().text().contains(QFileInfo(segment).fileName()));
        QVERIFY(opened.error().text().contains(QStringLiteral("offset")));
    }

    void eachByteOfTheLogCounts()
    {
        QD_PROVES("R-18");
        Folder folder;
        const auto wal = folder.create();
        for (int size = 1; size <= 8; ++size) // so that there is padding of each length
            folder.write(*wal, {entry(raft::Index(size), 1, QByteArray(size, 'x'))});
        QByteArray bytes = folder.bytes(folder.lastSegment());
        const qsizetype lastRecord = bytes.lastIndexOf("xxxxxxxx") - 2 * kHeaderSize;
        bytes.truncate(lastRecord + 1'024);
        const auto isGood = [&bytes] {
            const auto taken = [](const Header &, QByteArrayView) { return Result<void>(); };
            return readSegment(QStringLiteral("a.wal"), bytes, {}, true, taken).has_value();
        };
        QVERIFY(lastRecord > 0 && isGood());
        for (qsizetype at = 0; at < lastRecord; ++at) {
            const char was = std::exchange(bytes[at], char(bytes[at] ^ 0x40));
            QVERIFY2(!isGood(), qPrintable(QString::number(at)));
            bytes[at] = was;
        }
    }

    /// A write that went elsewhere leaves zeros, as one that was never finished does. But what was
    /// written after it knows that it had been synced.
    void aHoleThatALaterRecordRemembersIsDamage()
    {
        QD_PROVES("R-18");
        Folder folder;
        const auto wal = folder.create();
        folder.write(*wal, {entry(1)});
        const QString segment = folder.lastSegment();
        const auto end = [&] {
            QByteArray written = folder.bytes(segment);
            while (written.endsWith('\0'))
                written.chop(1);
            return written.size();
        };
        const qint64 begin = end();
        folder.write(*wal, {entry(2, 1, QByteArray(4'000, 'x'))});
        const qint64 after = end();
        folder.write(*wal, {entry(3)});
        folder.overwrite(segment, begin, QByteArray(after - begin, '\0'));
        Recovered recovered;
        const auto opened = Wal::open(*folder.disk, folder.syncs, &recovered);
        QVERIFY(!opened.has_value());
        QCOMPARE(opened.error().code, code::corrupt);
        QVERIFY(opened.error().text().contains(QStringLiteral("offset %1").arg(begin)));
    }

    void aSegmentThatIsEmptyOrEndsTooEarlyIsDamage()
    {
        QD_PROVES("R-18");
        Folder folder;
        folder.write(*folder.create(), {entry(1)});
        QStringList segments{folder.lastSegment()};
        for (raft::Index i = 2; i <= 3; ++i) { // each start begins another one
            Recovered recovered;
            folder.write(**Wal::open(*folder.disk, folder.syncs, &recovered), {entry(i)});
            segments.append(folder.lastSegment());
        }
        const QByteArray sound = folder.bytes(segments.at(1));
        const qint64 afterHead = recordSize(readHeader(sound)->length);
        for (const qint64 from : {qint64(0), afterHead}) {
            folder.overwrite(segments.at(1), from, QByteArray(sound.size() - from, '\0'));
            Recovered recovered;
            const auto opened = Wal::open(*folder.disk, folder.syncs, &recovered);
            QVERIFY(!opened.has_value());
            QCOMPARE(opened.error().code, code::corrupt);
            for (const int named : {1, 2}) // the damaged one, and who has noticed
                QVERIFY2(
                    opened.error().text().contains(QFileInfo(segments.at(named)).fileName()),
                    qPrintable(opened.error().text()));
            folder.overwrite(segments.at(1), 0, sound);
        }
    }

    void aHostileLengthIsNeitherReadNorAllocated()
    {
        QD_PROVES("R-44");
        for (const quint32 length : {0xffffffffU, 0x80000000U, 0x7fffffffU}) {
            Folder folder;
            folder.write(*folder.create(), {entry(1), entry(2)});
            const QString segment = folder.lastSegment();
            const qint64 at = folder.bytes(segment).lastIndexOf("value");
            QByteArray bytes(4, '\0');
            qToLittleEndian(length, bytes.data());
            for (qint64 back = at; back >= at - 80; back -= 4) {
                Folder copy;
                QVERIFY(
                    QFile::copy(segment, QDir(copy.path).filePath(QFileInfo(segment).fileName())));
                copy.overwrite(copy.lastSegment(), back, bytes);
                Recovered recovered;
                const auto opened = Wal::open(*copy.disk, copy.syncs, &recovered);
                QVERIFY(!opened || recovered.entries.size() <= 2);
                QVERIFY(opened || opened.error().code == code::corrupt);
            }
        }
    }

    /// To wake another thread and be woken by it takes as long as half a sync.
    void whoHasNothingElseToDoSyncsOnTheSpotWhileTheDiskIsQuick()
    {
        std::vector<std::function<void()>> posted;
        std::mutex mutex;
        std::condition_variable came;
        ThreadSyncRunner runner([&](std::function<void()> done) {
            const std::lock_guard lock(mutex);
            posted.push_back(std::move(done));
            came.notify_one();
        });
        std::vector<std::thread::id> threads;
        int answered = 0;
        const auto sync = [&](std::chrono::milliseconds takes) {
            runner.runWaiting(
                [&threads, takes] {
                    threads.push_back(std::this_thread::get_id());
                    std::this_thread::sleep_for(takes);
                    return Result<void>();
                },
                [&answered](const Result<void> &result) { answered += result ? 1 : 0; });
            const int before = answered;
            std::unique_lock lock(mutex);
            came.wait(lock, [&] { return !posted.empty(); });
            const auto done = std::exchange(posted, {});
            done.front()();
            return answered - before; // never from inside the call
        };
        QCOMPARE(sync(std::chrono::milliseconds(0)), 1);
        QCOMPARE(sync(std::chrono::milliseconds(5)), 1);
        QCOMPARE(sync(std::chrono::milliseconds(0)), 1);
        QCOMPARE(threads.size(), size_t(3));
        QD_TIME_BOUND(threads[1] == std::this_thread::get_id()); // the first sync was quick
        QVERIFY(threads[2] != std::this_thread::get_id());       // the one before was slow
    }

    void whatNobodyWaitsForIsWrittenWithoutAnAnswer()
    {
        Folder folder;
        const auto wal = folder.create();
        QCOMPARE(folder.write(*wal, {entry(1)}), 1);
        Wal::Batch batch;
        batch.hard = raft::HardState{1, 2, 1};
        batch.mustSync = false;
        batch.isAwaited = false;
        bool isAnswered = false;
        wal->append(batch, [&](const Result<void> &) { isAnswered = true; });
        QVERIFY(!folder.syncs.runOne());
        QCOMPARE(folder.write(*wal, {entry(2)}), 1);
        QVERIFY(!isAnswered);
        Recovered recovered;
        QVERIFY(Wal::open(*folder.disk, folder.syncs, &recovered).has_value());
        QCOMPARE(recovered.hard.commit, raft::Index(1));
        QCOMPARE(recovered.entries.size(), size_t(2));
    }

    void whatNeedsNoSyncWakesNoThread()
    {
        std::vector<std::function<void()>> posted; // no lock: only this thread comes here
        ThreadSyncRunner runner(
            [&](std::function<void()> done) { posted.push_back(std::move(done)); });
        bool isAnswered = false;
        runner.answer([&](const Result<void> &result) { isAnswered = result.has_value(); });
        QCOMPARE(posted.size(), size_t(1));
        QVERIFY(!isAnswered); // never from inside the call
        posted.front()();
        QVERIFY(isAnswered);
        QCOMPARE(runner.times().count, quint64(0));
    }

    void afterAFailedSyncNothingIsAcknowledged()
    {
        QD_PROVES("R-43");
        Folder folder;
        const auto wal = folder.create();
        folder.syncs.failNext = true;
        QCOMPARE(folder.write(*wal, {entry(1)}), 0);
        QVERIFY(wal->hasFailed());
        QCOMPARE(folder.write(*wal, {entry(2)}), 0);
    }

    void whatASnapshotHoldsIsRemoved()
    {
        Folder folder;
        folder.write(*folder.create(), {entry(1), entry(2)});
        Recovered recovered;
        auto wal = std::move(*Wal::open(*folder.disk, folder.syncs, &recovered)); // a new segment
        folder.write(*wal, {entry(3)});
        QCOMPARE(QDir(folder.path).entryList({QStringLiteral("*.wal")}).size(), 2);
        Wal::Batch marker;
        marker.marker = {2, 1};
        wal->append(marker, [](const Result<void> &) {});
        folder.syncs.runAll();
        QVERIFY(Wal::remove(*folder.disk, wal->release(2)).has_value());
        QCOMPARE(QDir(folder.path).entryList({QStringLiteral("*.wal")}).size(), 1);
        wal.reset();
        Recovered again;
        QVERIFY(Wal::open(*folder.disk, folder.syncs, &again).has_value());
        QCOMPARE(again.snapshotIndex, raft::Index(2));
        QCOMPARE(again.entries.size(), size_t(1));
    }

    void startsTakeConstantSpaceAndReclaimWhatEarlierOnesReserved()
    {
        Folder folder;
        const auto sizes = [&folder] {
            QList<qint64> out;
            for (const QFileInfo &file : QDir(folder.path).entryInfoList({"*.wal"}))
                out.append(file.size());
            return out;
        };
        {
            const auto wal = folder.create();
            for (raft::Index i = 1; i <= 2; ++i) {
                folder.write(*wal, {entry(i)});
                QVERIFY(wal->closeSegment().has_value());
            }
        }
        QCOMPARE(sizes(), QList<qint64>(3, kSegmentSize));
        // Its head vouches for the previous segment, so the file is never removed.
        QFile last(folder.lastSegment());
        QVERIFY(last.open(QIODevice::ReadOnly));
        for (int start = 0; start < 4; ++start) {
            Recovered recovered;
            QVERIFY(Wal::open(*folder.disk, folder.syncs, &recovered).has_value());
            QCOMPARE(recovered.entries, (std::vector{entry(1), entry(2)}));
            QCOMPARE(sizes().size(), 3);
            QVERIFY(sizes().at(0) + sizes().at(1) < 1'024);
        }
        Recovered recovered;
        folder.write(**Wal::open(*folder.disk, folder.syncs, &recovered), {entry(3, 1, "resumed")});
        QVERIFY(last.read(1'024).contains("resumed"));
        QCOMPARE(inspect(*folder.disk)->size(), size_t(3));
    }

    void filesAreForTheOwnerOnly()
    {
        QD_PROVES("R-47");
        Folder folder;
        folder.create();
        constexpr auto kOthers = QFile::ReadGroup | QFile::WriteGroup | QFile::ExeGroup |
                                 QFile::ReadOther | QFile::WriteOther | QFile::ExeOther;
        QVERIFY(!(QFileInfo(folder.path).permissions() & kOthers));
        QVERIFY(!(QFileInfo(folder.lastSegment()).permissions() & kOthers));
    }

    void aSnapshotIsWholeOrNotThere()
    {
        QD_PROVES("R-44");
        Folder folder;
        Snapshotter snapshots(*folder.disk);
        Snapshot snapshot;
        snapshot.meta = {5, 2, {{1, 2, 3}, {}, {}}};
        snapshot.state = "the state";
        QVERIFY(snapshots.save(snapshot).has_value());
        const auto loaded = snapshots.load(5);
        QVERIFY(loaded.has_value());
        QCOMPARE(loaded->meta, snapshot.meta);
        QCOMPARE(loaded->state, snapshot.state);
        // One that lies where another belongs is not that.
        const QDir files(folder.path);
        const QString five = files.entryList({QStringLiteral("*.snap")}).first();
        QString six = five;
        six.replace(QLatin1Char('5'), QLatin1Char('6'));
        QVERIFY(QFile::copy(files.filePath(five), files.filePath(six)));
        const auto misplaced = snapshots.load(6);
        QVERIFY(!misplaced.has_value());
        QCOMPARE(misplaced.error().code, code::corrupt);
        QVERIFY(misplaced.error().text().contains(six));
        const QByteArray bytes = Snapshotter::encode(snapshot);
        for (qsizetype i = 0; i < bytes.size(); ++i) {
            QByteArray damaged = bytes;
            damaged[i] = char(damaged[i] ^ 0x10);
            QVERIFY(!Snapshotter::decode(damaged).has_value());
            QVERIFY(!Snapshotter::decode(bytes.first(i)).has_value());
        }
    }

    /// Two newer ones may be there before their markers are: a crash then needs the old one.
    void theSnapshotThatTheLogNeedsStays()
    {
        Folder folder;
        Snapshotter snapshots(*folder.disk);
        for (const raft::Index index : {10, 20, 300, 301, 302}) {
            Snapshot snapshot;
            snapshot.meta.index = index;
            QVERIFY(snapshots.save(snapshot).has_value());
        }
        QVERIFY(snapshots.removeOld(300).has_value());
        QVERIFY(!snapshots.load(10).has_value());
        for (const raft::Index index : {20, 300, 301, 302})
            QVERIFY(snapshots.load(index).has_value());
    }

    /// Its room serves the next one, which may be shorter or longer, and whose name it takes.
    void aSnapshotIsWrittenOverOneThatNobodyNeeds()
    {
        Folder folder;
        Snapshotter snapshots(*folder.disk);
        const QDir files(folder.path);
        const auto names = [&] { return files.entryList({QStringLiteral("*.snap*")}).size(); };
        const std::vector<qsizetype> sizes{90'000, 5'000, 70'000, 3, 200'000, 10};
        for (size_t i = 0; i < sizes.size(); ++i) {
            Snapshot snapshot;
            snapshot.meta.index = i + 1;
            snapshot.state = QByteArray(sizes[i], char('a' + int(i)));
            QVERIFY(snapshots.save(snapshot).has_value());
            const auto loaded = snapshots.loadNewest();
            QVERIFY(loaded && *loaded);
            QCOMPARE((*loaded)->meta.index, snapshot.meta.index);
            QCOMPARE((*loaded)->state, snapshot.state);
            QVERIFY(snapshots.removeOld(snapshot.meta.index).has_value());
            QVERIFY(names() <= 3); // the newest, the one before, and the room of an older one
        }
        QCOMPARE(names(), 3);
        QVERIFY(snapshots.clean().has_value()); // at the next start
        QCOMPARE(names(), 2);
        QCOMPARE((*snapshots.loadNewest())->meta.index, raft::Index(sizes.size()));
    }
};

QD_TEST_MAIN(TestWal)
#include "tst_wal.moc"
