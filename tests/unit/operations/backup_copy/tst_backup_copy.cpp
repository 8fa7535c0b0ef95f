// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/storage.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/save_plan.h"
#include "agent/operations/backup/file_repair.h"
#include "agent/operations/backup/tree_copy.h"
#include "agent/operations/backup/tree_survey.h"
#include "shared/os/process.h"
#include "shared/os/remove_tree.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTemporaryDir>
#include <sys/mman.h>
#include <sys/xattr.h>

using namespace qd;
using namespace qd::backup;

namespace {

const CancelFlag kRunning = false;

QByteArray shell(const QString &directory, const QString &script)
{
    return os::runBlocking({.arguments = {"sh", "-c", script}, .directory = directory})->output;
}

QByteArray describeTree(const QString &root)
{
    return shell(
        root, "{ find -printf '%p %y %m %U %n %T@ %l\\n'; find -type f -exec cksum {} +; } | sort");
}

struct Volume {
    QTemporaryDir root;
    QTemporaryDir stage;
    FileMirror::Admit room = [](qint64) { return Result<void>(); };
    TreeCopy copy{{{root.path()}, stage.path(), 0, [this](qint64 bytes) { return room(bytes); }}};

    /// QTemporaryDir cannot remove a name that is not UTF-8.
    ~Volume() { QVERIFY(removeTree(root.path()) && removeTree(stage.path())); }

    Result<QString> finish()
    {
        QD_TRY(copy.lastPass(QDeadlineTimer::Forever, kRunning));
        QD_TRY_ASSIGN(roots, copy.assemble(kRunning));
        return roots->first();
    }
};

QString randomChanges(QRandomGenerator &random)
{
    const QStringList names{"a", "b", "c", "a/a", "a/b", "b/a", "$(printf '\\351')"};
    const QStringList changes{
        "mkdir $x",
        "rm -rf $x",
        "mv $x $y",
        "[ -f $x ] && ln $x $y",
        "ln -s gone/$n $x",
        "chmod 6750 $x",
        "truncate -s $n $x",
        "echo $n >>$x",
        "seq $((n / 50)) >$x",
        "fallocate -p -l $n $x",
        "touch -r $x t; echo $n | dd of=$x conv=notrunc; touch -r t $x",
        "echo $n | dd of=$x conv=notrunc bs=1 seek=$n"};
    QString script;
    for (int count = 0; count < 15; ++count) {
        script += "x=" + names[random.bounded(names.size())];
        script += " y=" + names[random.bounded(names.size())];
        script += " n=" + QString::number(random.bounded(12 << 20));
        script += "; " + changes[random.bounded(changes.size())] + '\n';
    }
    return script;
}

} // namespace

class TestBackupCopy : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theCopyEqualsTheTreeAtTheLastPass()
    {
        for (quint32 seed = 0; seed < 20; ++seed) {
            QRandomGenerator random(seed);
            Volume volume;
            shell(volume.root.path(), "mkfifo fifo; seq 99999 >c");
            for (int pass = 0; pass < 3; ++pass) {
                QVERIFY(volume.copy.pass(kRunning));
                shell(volume.root.path(), randomChanges(random));
            }
            const auto copy = volume.finish();
            QVERIFY2(copy, copy ? "" : qPrintable(copy.error().text()));
            QCOMPARE(describeTree(*copy), describeTree(volume.root.path()));
            QVERIFY(repairTree(*copy, {}, kRunning));
            QCOMPARE(describeTree(*copy), describeTree(volume.root.path()));
        }
    }

    void writesToADirtyMappingAreSeen()
    {
        std::array<Volume, 2> volumes;
        std::array<char *, 2> pages{};
        struct stat status {};
        for (size_t i = 0; i < volumes.size(); ++i) {
            shell(volumes[i].root.path(), "printf 0 >mapped; mkdir old; echo kept >old/file");
            const FileDescriptor file = openFile(volumes[i].root.filePath("mapped"), O_RDWR);
            pages[i] = static_cast<char *>(mmap(nullptr, 1, PROT_WRITE, MAP_SHARED, file.get(), 0));
            *pages[i] = '1';
            QCOMPARE(fstat(file.get(), &status), 0);
        }
        QTRY_VERIFY(fileClockNs() - changeTimeNs(status) > kTimestampSlackNs);
        QVERIFY(volumes[0].copy.pass(kRunning));
        const QStringList surveyed{volumes[1].root.path()};
        const auto before = surveyTrees(surveyed, kRunning);
        QCOMPARE(surveyTrees(surveyed, kRunning)->fingerprint, before->fingerprint);
        for (char *page : pages) {
            *page = '2';
            munmap(page, 1);
        }
        QVERIFY(
            before->idleNs == 0 ||
            surveyTrees(surveyed, kRunning)->fingerprint != before->fingerprint);
        shell(volumes[0].root.path(), "mv old new");
        QCOMPARE(shell(volumes[0].finish().value(), "cat mapped new/file"), "2kept\n");
    }

    void theLastPassReportsWhatStopsIt()
    {
        Volume volume;
        shell(volume.root.path(), "for n in $(seq 300); do echo >$n; done");
        QCOMPARE(volume.copy.lastPass(QDeadlineTimer(0), kRunning).error().code, code::deadline);
        volume.room = [](qint64) -> Result<void> { return fail(code::noSpace, {}); };
        QCOMPARE(volume.finish().error().code, code::noSpace);
        volume.room = [&volume](qint64) {
            shell(volume.root.path(), "sleep 0.05; touch ."); // in a later tick of the clock
            return Result<void>();
        };
        QCOMPARE(volume.finish().error().code, code::conflict);
    }

    void extendedAttributesAreCopied()
    {
        Volume volume;
        QCOMPARE(setxattr(qPrintable(volume.root.path()), "user.note", "abc", 3, 0), 0);
        QCOMPARE(getxattr(qPrintable(volume.finish().value()), "user.note", nullptr, 0), 3);
    }

    void tooManyRawLinksAreReported()
    {
        const Volume volume;
        const QByteArray target(1'000, '\xe9');
        for (int count = 0; count < 100; ++count)
            QCOMPARE(
                symlink(
                    target.constData(), qPrintable(volume.root.filePath(QString::number(count)))),
                0);
        QCOMPARE(rawLinkTags(volume.root.path(), kRunning).error().code, code::limit);
    }

    void aNamespaceCannotCrowdOutTheOthers()
    {
        VolumeGroup volumes;
        for (int number = 0; number <= kMaxVolumes; ++number) {
            QJsonObject json;
            kube::setAt(json, "metadata.name", QString::number(number));
            kube::setAt(json, "spec.claimRef.namespace", number < kMaxVolumes ? "many" : "one");
            volumes.push_back(kube::makeObject(kube::kinds::kVolume, json, 1));
        }
        const SavePlan plan = planSaving(kube::State(), volumes);
        QCOMPARE(qsizetype(plan.groups.size()), kMaxVolumes);
        QVERIFY(plan.excess == VolumeGroup{volumes[kMaxVolumes - 1]});
    }

    void inconsistentBackupsExpireButSpareTheLastConsistentOne()
    {
        Contents contents;
        for (int number = 1; number <= 5; ++number) {
            const QString flaw = number > 2 ? "changed" : "";
            contents.backups.append(
                {.id = QString::number(number),
                 .createdMs = number,
                 .volumes = {{"data", "", {.flaw = flaw}}},
                 .flaws = flaw});
        }
        const Expiry plan = planExpiry(contents.backups, {.keep = {1, 0, 0, 0}}, {}, {"data"});
        QCOMPARE(plan.kept, QSet<QString>({"2", "5"}));
        QVERIFY(chooseBackup(contents, {}).error().message.contains("5 is inconsistent"));
        QCOMPARE(chooseBackup(contents, "5")->id, "5");
    }

    void inconsistentRetriesDoNotExpireAnApplicationsGoodBackup()
    {
        QList<Manifest> backups;
        for (int number = 1; number <= 8; ++number)
            backups.append(
                {.id = QString::number(number),
                 .createdMs = number,
                 .missing = kOnlyOneApplication,
                 .volumes = {{"data", "", {.flaw = number > 1 ? "changed" : ""}}}});
        const Expiry plan = planExpiry(backups, {}, {}, {"data"});
        QCOMPARE(plan.kept, QSet<QString>({"1", "4", "5", "6", "7", "8"}));
    }

    void aRowNamesItsInconsistentVolumes()
    {
        StoredRow row = StoredRow::of(
            {.volumes = {{"1", "a/db"}, {"2", "b/photos", {.flaw = "changed"}}},
             .flaws = "changed"});
        QCOMPARE(row.toBackup().inconsistentVolumes, QStringList("b/photos"));
        row.flawedClaims.clear(); // as release 0.5 has stored it
        QCOMPARE(row.toBackup().inconsistentVolumes, row.claims);
    }
};

QD_TEST_MAIN(TestBackupCopy)
#include "tst_backup_copy.moc"
