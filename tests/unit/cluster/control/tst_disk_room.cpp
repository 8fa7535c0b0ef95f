// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/room_plan.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::control;

namespace {

constexpr qint64 kMiB = 1 << 20;

/// Work that writes what it has reserved, in random steps, and may end early.
struct Work {
    qint64 reserved = 0;
    qint64 written = 0;
};

} // namespace

class TestDiskRoom : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void spareDataGoesOnlyForWorkThatThenFits()
    {
        const DiskSpace disk{500 * kMiB, 1000 * kMiB}; // the floors are 150 and 200 MiB
        const auto verdict = [&](qint64 mebibytes, bool protectsTrash) {
            return decideRoom({disk, {}, mebibytes * kMiB, protectsTrash, 100 * kMiB}).verdict;
        };
        QCOMPARE(verdict(300, true), RoomDecision::Grant);
        QCOMPARE(verdict(301, true), RoomDecision::Displace);
        QCOMPARE(verdict(401, true), RoomDecision::Refuse);
        QCOMPARE(verdict(350, false), RoomDecision::Grant);
    }

    void writtenBytesAreNotCountedTwice()
    {
        DiskSpace disk{500 * kMiB, 1000 * kMiB};
        RoomLedger ledger;
        ledger.add(disk, 200 * kMiB);
        QCOMPARE(decideRoom({disk, ledger}).availableBytes, 100 * kMiB);
        disk.freeBytes -= 150 * kMiB;
        QCOMPARE(decideRoom({disk, ledger}).availableBytes, 100 * kMiB);
        ledger.release(200 * kMiB);
        QCOMPARE(decideRoom({disk, ledger}).availableBytes, 150 * kMiB);
    }

    void grantedWorkFinishesAndNeverReachesTheTrash()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 300; ++round) {
            const qint64 total = (64 * kMiB) << random.bounded(14);
            DiskSpace disk{total / 2, total};
            RoomLedger ledger;
            QList<Work> running;
            for (int step = 0; step < 60; ++step) {
                const qint64 bytes = random.bounded(total / 8);
                if (decideRoom({disk, ledger, bytes}).verdict == RoomDecision::Grant) {
                    ledger.add(disk, bytes);
                    running.append({bytes});
                }
                if (running.isEmpty())
                    continue;
                const qsizetype index = random.bounded(running.size());
                Work &work = running[index];
                const qint64 piece = random.bounded(work.reserved - work.written + 1);
                work.written += piece;
                disk.freeBytes -= piece;
                if (random.bounded(3) == 0) {
                    disk.freeBytes += random.bounded(2) * work.written; // it removes its files
                    ledger.release(running.takeAt(index).reserved);
                }
                QCOMPARE(decideRoom({disk, ledger}).verdict, RoomDecision::Grant);
                QVERIFY(disk.freeBytes > trashThresholdBytes(disk));
            }
        }
    }

    void aReservationCountsUntilItIsReleased()
    {
        const QTemporaryDir state;
        const NodeRoom node(state.path());
        const QString path = state.filePath("not/yet/there");
        const qint64 bytes = diskSpace(state.path()).usableBytes() / 3 * 2;
        auto first = tryReserveRoom(path, bytes, RoomUse::Replaceable);
        QVERIFY(first);
        QCOMPARE(tryReserveRoom(path, bytes, RoomUse::Replaceable).error().code, code::noSpace);
        QVERIFY(!checkFreeSpace(path, bytes));
        first->reset();
        QVERIFY(checkFreeSpace(path, bytes));
    }

    void spareDataIsReleasedInOrderAndOnlyIfItHelps()
    {
        const QTemporaryDir state;
        NodeRoom node(state.path());
        const qint64 third = diskSpace(state.path()).usableBytes() / 3;
        // Each stands for data that takes a third of the disk.
        std::array<Reservation, 2> spares;
        for (Reservation &spare : spares) {
            spare = tryReserveRoom(state.path(), third, RoomUse::Replaceable).value();
            node.addSpare(
                {[&spare, third](quint64) { return spare ? third : 0; },
                 [&spare](quint64) {
                     spare.reset();
                     return sleepFor(std::chrono::milliseconds(0)).task;
                 }});
        }
        std::optional<bool> isGranted;
        const auto reserve = [&](qint64 bytes) {
            isGranted.reset();
            reserveRoom(state.path(), bytes, RoomUse::Replaceable)
                .spawn(this, [&](const Result<Reservation> &room) { isGranted = bool(room); });
        };
        reserve(4 * third);
        QTRY_VERIFY(isGranted == false);
        QVERIFY(spares[0] && spares[1]);
        reserve(third / 2 * 3);
        QTRY_VERIFY(isGranted == true);
        QVERIFY(!spares[0] && spares[1]);
    }
};

QD_TEST_MAIN(TestDiskRoom)
#include "tst_disk_room.moc"
