// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/drbd.h"
#include "agent/operations/volumes/rsync.h"
#include "shared/os/files.h"
#include "shared/os/process.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QProcess>
#include <QRegularExpression>
#include <QTemporaryDir>
#include <QTest>

#ifndef Q_MOC_RUN // moc miscounts the braces in the script
#include "agent/operations/volumes/drbd_script.h"
#endif

using namespace qd;
using namespace qd::volumes;
using Phase = kube::kinds::Replication::Phase;

namespace {

QStringList g_commands;
int g_failure = 4;
QString g_lastError;
QString g_failing; ///< the start of the commands that fail

} // namespace

// No program runs, and the kernel is not asked.
QString qd::os::findProgram(const QString &name)
{
    return name;
}

Task<os::Output> qd::os::run(Command command)
{
    g_commands += command.arguments.join(u' ');
    co_return Output{
        .exitCode = !g_failing.isEmpty() && g_commands.last().startsWith(g_failing) ? g_failure : 0,
        .errors = "Command 'connect --shared-secret=0123abcd' did not terminate"};
}

Task<> Drbd::check()
{
    co_return {};
}

/// The rules that are in DRBD's commands and in its handler, with stand-ins for the programs.
class TestDrbdCommands : public QObject {
    Q_OBJECT

    QString path(const QString &name) const { return m_directory->filePath(name); }
    void write(const QString &name, const QByteArray &bytes) const
    {
        QVERIFY(QDir().mkpath(QFileInfo(path(name)).path()));
        QVERIFY(overwriteFile(path(name), bytes));
    }

    /// Its commands, one in a line, and last "failed" if it has.
    QString perform(Operation operation) const
    {
        const Drbd drbd{path("state"), path("run")};
        std::optional<Result<void>> outcome;
        QObject owner;
        g_commands.clear();
        drbd.perform(operation, 0, m_input).spawn(&owner, [&](const Result<void> &done) {
            outcome = done;
            g_lastError = done ? QString() : done.error().text();
        });
        if (!QTest::qWaitFor([&] { return outcome.has_value(); }, 30'000) || !*outcome)
            g_commands += "failed";
        return g_commands.join(u'\n');
    }

    /// Its /proc is a directory of the test, so it sees only the processes that the test lists.
    void startScript(QProcess &process, const QString &verb) const
    {
        write("0.sh", QByteArray(kDrbdScript).replace("/proc/", path("proc/").toUtf8()));
        write("bin/systemctl", "#!/bin/sh\necho running\n");
        write("bin/drbdadm", "#!/bin/sh\necho $1 $2 >>\"$0.log\"\n[ ! -e \"$0.$1-fails\" ]\n");
        for (const char *name : {"bin/systemctl", "bin/drbdadm"})
            QVERIFY(QFile::setPermissions(
                path(name), QFile::ReadOwner | QFile::ExeOwner | QFile::WriteOwner));
        process.setEnvironment({"PATH=" + path("bin") + ":/usr/bin:/bin"});
        process.start("/bin/sh", {path("0.sh"), verb, "1000"});
    }
    int runScript(const QString &verb) const
    {
        QProcess process;
        startScript(process, verb);
        return process.waitForFinished() ? process.exitCode() : -1;
    }

    static constexpr const char *kSuspended =
        "1000: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s---d-\n";
    static constexpr const char *kImage = "state/kube/volumes/data@r0/disk";
    std::optional<QTemporaryDir> m_directory;
    DeviceInput m_input;

private Q_SLOTS:
    void init()
    {
        m_directory.emplace();
        g_failing.clear();
        m_input = {
            Assignment{"data", {.id = "r0", .slot = 0, .bytes = 1 << 20}, true},
            {.name = "data@r0"}};
        write("run/drbd/0.res", {});
    }

    void onlyANewImageWithoutAFileSystemIsFormatted()
    {
        write(kImage, QByteArray(4096, 0));
        QVERIFY(!perform(Operation::Mount).contains("mkfs"));
        m_input.assignment->record.phase = Phase::Creating;
        QVERIFY(perform(Operation::Mount).startsWith("mkfs.ext4"));
        write(kImage, QByteArray(1080, 0) + "\x53\xef");
        QVERIFY(perform(Operation::Mount).startsWith("e2fsck"));
    }

    void anErrorOmitsTheSharedSecret()
    {
        g_failing = "drbdadm";
        QVERIFY(perform(Operation::Promote).endsWith("failed"));
        QVERIFY(g_lastError.contains("Command 'connect' did not terminate"));
    }

    void aDamagedFileSystemIsNotMounted()
    {
        QVERIFY(perform(Operation::Mount).contains("errors=remount-ro"));
        g_failing = "e2fsck";
        QCOMPARE(perform(Operation::Mount), "e2fsck -p /dev/drbd1000\nfailed");
    }

    /// A missing directory of a volume that has had data must stop its pods.
    void onlyANewVolumeGetsAnEmptyDirectory()
    {
        QCOMPARE(perform(Operation::Grow), "resize2fs /dev/drbd1000");
        m_input.assignment->record.phase = Phase::Creating;
        QVERIFY(perform(Operation::Grow).contains(QRegularExpression("^mkdir .*\nsync ")));
        m_input.assignment->isConversion = true;
        QCOMPARE(perform(Operation::Grow), "resize2fs /dev/drbd1000");
    }

    void onlyAnOutdatedDiskIsPromotedByForce()
    {
        m_input.device.disk = Device::Disk::Consistent;
        QCOMPARE(perform(Operation::Promote), "drbdadm primary quarterdeck-1000");
        m_input.device.disk = Device::Disk::Outdated;
        QCOMPARE(perform(Operation::Promote), "drbdadm primary --force quarterdeck-1000");
    }

    /// A graceful disconnection would outdate a copy that the record calls current.
    void aLinkIsAlwaysCutByForce()
    {
        m_input.device.link = Device::Link::Connected;
        for (const Operation operation : {Operation::Disconnect, Operation::Down})
            QVERIFY(perform(operation).startsWith("drbdadm disconnect --force "));
    }

    void aGrantEndsWithItsRevocationOrItsDevice()
    {
        for (const Operation end : {Operation::Revoke, Operation::Down}) {
            QCOMPARE(perform(Operation::Grant), "");
            QVERIFY(QFile::exists(path("run/drbd/0.grant")));
            QVERIFY(!perform(end).endsWith("failed"));
            QVERIFY(!QFile::exists(path("run/drbd/0.grant")));
        }
    }

    void aReleaseUnmountsAndFailsUnlessItDemotes()
    {
        m_input.device.isMounted = true;
        QVERIFY(perform(Operation::Release)
                    .contains(QRegularExpression("^umount .*\ndrbdadm secondary \\S+$")));
        g_failing = "drbdadm secondary";
        QVERIFY(perform(Operation::Release).endsWith("failed"));
    }

    void anImageAppearsOnlyWithItsMetadataAndItsSpace()
    {
        write("state/kube/volumes/.staging/other", {});
        g_failing = "drbdmeta";
        QVERIFY(perform(Operation::Create).endsWith("failed"));
        QVERIFY(!QFile::exists(path(kImage)));
        g_failing.clear();
        m_input.assignment->record.bytes = qint64(1) << 50;
        QCOMPARE(perform(Operation::Create), "failed");
    }

    void theHandlerSucceedsOnlyWithAGrant()
    {
        write(
            "proc/drbd",
            "1000: cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown   r-----\n");
        QCOMPARE(runScript("fence"), 1);
        write("proc/drbd", kSuspended);
        QProcess first;
        QProcess second;
        for (QProcess *handler : {&first, &second}) {
            startScript(*handler, "fence");
            QVERIFY(handler->waitForStarted());
            QTRY_COMPARE(
                readOrEmpty(path("0.waiter")).trimmed().toLongLong(), handler->processId());
        }
        QTRY_COMPARE(first.state(), QProcess::NotRunning);
        QCOMPARE(first.exitCode(), 1);
        QCOMPARE(second.state(), QProcess::Running);
        write("0.grant", {});
        QVERIFY(second.waitForFinished());
        QCOMPARE(second.exitCode(), 4);
    }

    void anAbortResumesOnlyWithoutTheDiskAndTheWriters()
    {
        QProcess writer;
        QProcess bystander;
        for (const auto &[process, device] :
             {std::pair(&writer, "147:1000"), std::pair(&bystander, "147:1001")}) {
            process->start("sleep", {"60"});
            QVERIFY(process->waitForStarted());
            const QString directory = "proc/" + QString::number(process->processId());
            write(directory + "/mountinfo", "2 1 " + QByteArray(device) + " /data /data rw\n");
            write(directory + "/root/file", {});
        }
        write("proc/drbd", kSuspended);
        write("bin/drbdadm.detach-fails", {});
        QCOMPARE(runScript("abort"), 1);
        QCOMPARE(readOrEmpty(path("bin/drbdadm.log")), "disconnect --force\ndetach --force\n");
        QVERIFY(QFile::remove(path("bin/drbdadm.detach-fails")));
        QCOMPARE(runScript("abort"), 0);
        QVERIFY(readOrEmpty(path("bin/drbdadm.log"))
                    .endsWith("detach --force\nresume-io quarterdeck-1000\n"));
        QTRY_COMPARE(writer.state(), QProcess::NotRunning);
        QCOMPARE(bystander.state(), QProcess::Running);
        bystander.kill();
        QVERIFY(bystander.waitForFinished());
    }

    void theLastPassOfRsyncTrustsNothingOfTheEarlierOnes()
    {
        std::optional<Result<void>> outcome;
        QObject owner;
        g_commands.clear();
        receiveDirectory(-1, path("staging"), true, true)
            .spawn(&owner, [&](const Result<void> &done) { outcome = done; });
        QTRY_VERIFY(outcome.has_value());
        QVERIFY(g_commands.value(0).endsWith("-links +1 -delete"));
        QVERIFY(g_commands.value(1).contains(" --checksum "));
        QVERIFY(g_commands.value(1).contains(" --delete "));
    }

    void onlyAnEarlyPassOfRsyncMayMissFiles()
    {
        const auto reset = qScopeGuard([] { g_failure = 4; });
        g_failing = "rsync";
        for (const int status : {23, 24}) {
            g_failure = status;
            for (const bool isLast : {false, true}) {
                std::optional<Result<void>> outcome;
                QObject owner;
                receiveDirectory(-1, path("staging"), isLast, true)
                    .spawn(&owner, [&](const Result<void> &done) { outcome = done; });
                QTRY_VERIFY(outcome.has_value());
                QCOMPARE(outcome->has_value(), !isLast);
            }
        }
    }
};

QD_TEST_MAIN(TestDrbdCommands)
#include "tst_drbd_commands.moc"
