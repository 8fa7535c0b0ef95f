// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/restic_error.h"
#include "agent/operations/backup/engine/saved_files.h"
#include "agent/operations/backup/engine/stall_watch.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::backup;

class TestBackupFiles : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void noPathLeavesItsVolume()
    {
        const QStringList pieces{"/", "/", ".", "..", "a", "-", " ", QString(QChar(0))};
        QRandomGenerator random(1);
        int accepted = 0;
        for (int round = 0; round < 5'000; ++round) {
            QString path;
            for (int count = random.bounded(8); count > 0; --count)
                path += pieces[random.bounded(int(pieces.size()))];
            const auto clean = cleanVolumePath(path);
            if (!clean || clean->isEmpty())
                continue;
            ++accepted;
            QCOMPARE(QDir::cleanPath("/v/" + *clean), "/v/" + *clean);
            const auto file = parseSavedFile({{"path", QString("/v/" + *clean)}}, "/v");
            QCOMPARE(file.value_or(api::BackupFile()).path, *clean);
        }
        QVERIFY(accepted > 1'000);
        QVERIFY(!cleanVolumePath(QString(kMaxPathLength + 1, u'a')));
        QVERIFY(!parseSavedFile({{"path", "/v2/a"}}, "/v"));
    }

    void aDeletionSparesSharedAndForeignSnapshots()
    {
        const auto backupOf = [](const QString &files, const QString &data) {
            return Manifest{.files = files, .volumes = {{"v", "a/b", {data}}}};
        };
        const Contents repository{
            .seriesOf = {
                {"11111111ff", "own"},
                {"22222222ff", "own"},
                {"33333333ff", "other"},
                {"44444444ff", "other"},
                {"55555555ff", ""}}};
        const QList<Manifest> listed{backupOf("11111111", "66666666")};
        QCOMPARE(unusedSnapshots(repository, listed, "own", {}), QStringList{"22222222ff"});
        QCOMPARE(
            unusedSnapshots(repository, listed, "own", {backupOf("11111111", "33333333")}),
            (QStringList{"22222222ff", "33333333ff"}));
    }

    void aDeletionDoesNotMakeTheScheduleDue()
    {
        constexpr qint64 monday = 1'798'416'000'000;
        State state{.series = "own", .schedule = "daily", .scheduledMs = 1, .successMs = monday};
        const qint64 next = nextRunMs(state, monday + 1);
        noteDeletion(state, {{.series = "own", .createdMs = 5}, {.series = "x", .createdMs = 6}});
        QCOMPARE(state.successMs, 5);
        QCOMPARE(nextRunMs(state, monday + 1), next);
    }

    void onlyAFailedWriteMeansThatSftpIsFull()
    {
        const QByteArray retry = "Save(<data/83f3d86381>) returned error, retrying after 2.6s: ";
        const QByteArray failure = R"(: sftp: "Failure" (SSH_FX_FAILURE))";
        QCOMPARE(resticError(retry + "Write" + failure).code, code::noSpace);
        QCOMPARE(resticError(retry + "Rename" + failure).code, code::io);
    }

    void aSlowTransferIsNoStall()
    {
        const auto stallMs = [](qint64 bytesPerSecond, qint64 ticksPerSecond) {
            StallWatch watch;
            for (qint64 second = 1; second <= 3'600; ++second) {
                const ProcessWork work{second * bytesPerSecond, second * ticksPerSecond};
                if (watch.isStalled(work, second * 1000))
                    return second * 1000;
            }
            return qint64(0);
        };
        QCOMPARE(stallMs(1'000, 0), 0);
        QCOMPARE(stallMs(0, 10), 0);
        QCOMPARE(stallMs(100, 1), StallWatch::kMaxStallMs);
        QVERIFY(!StallWatch().isStalled(std::nullopt, 2 * StallWatch::kMaxStallMs));
        const auto work = ProcessWork::parse(
            "rchar: 5\nwchar: 6\nsyscr: 1\n", "7 (a) b) S 1 7 7 0 -1 4 9 0 0 0 20 3 0 0");
        QVERIFY(work && work->bytes == 11 && work->cpuTicks == 23);
        QVERIFY(!ProcessWork::parse({}, {}));
    }
};

QD_TEST_MAIN(TestBackupFiles)
#include "tst_backup_files.moc"
