// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/file_descriptor.h"
#include "shared/os/process.h"
#include "tests/support/proof.h"

#include <csignal>
#include <sys/stat.h>

using namespace qd;

namespace {

os::Command shell(const QString &script)
{
    return {{"sh", "-c", script}};
}

} // namespace

class TestProcess : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void collectsOutputAndExitCode()
    {
        os::Command command = shell("cat; echo $NAME $HOME $(pwd) $(umask) >&2; exit 3");
        command.input = QByteArray(1 << 20, 'x');
        command.environment = QStringList{"NAME=value"};
        command.directory = "/";
        command.childSetup = [] { umask(027); };
        std::optional<Result<os::Output>> awaited;
        os::run(command).spawn(this, [&](const auto &result) { awaited = result; });
        QTRY_VERIFY(awaited);
        for (const auto &result : {*awaited, os::runBlocking(command)}) {
            QVERIFY(result);
            QCOMPARE(result->exitCode, 3);
            QCOMPARE(result->output, command.input);
            QCOMPARE(result->errors, "value / 0027\n");
        }
        QCOMPARE(os::runBlocking(shell("kill $$")).value().exitCode, 128 + SIGTERM);
        QVERIFY(os::runBlocking(shell("kill $$")).value().wasKilled);
        QVERIFY(!os::runBlocking(shell("exit 255")).value().wasKilled);
    }

    void reportsMissingProgram()
    {
        const auto result = os::runBlocking({.arguments = {"/missing"}, .closesDescriptors = true});
        QVERIFY(!result);
        QCOMPARE(result.error().detail["errno"].toInt(), ENOENT);
    }

    void doesNotWaitForTheChildsSetup()
    {
        int ends[2];
        QCOMPARE(pipe(ends), 0);
        const FileDescriptor reader(ends[0]);
        const FileDescriptor writer(ends[1]);
        os::Command command{{"/missing"}};
        command.childSetup = [&] { std::ignore = read(reader.get(), ends, 1); };
        std::optional<Result<os::Output>> awaited;
        os::run(command).spawn(this, [&](const auto &result) { awaited = result; });
        QCOMPARE(write(writer.get(), "x", 1), 1);
        QTRY_VERIFY(awaited);
        QVERIFY(!*awaited);
        QCOMPARE(awaited->error().detail["errno"].toInt(), ENOENT);
    }

    void closesDescriptorsOnRequest()
    {
        const FileDescriptor inherited(dup(STDERR_FILENO));
        os::Command command = shell(QStringLiteral("test -e /proc/$$/fd/%1").arg(inherited.get()));
        QCOMPARE(os::runBlocking(command).value().exitCode, 0);
        command.closesDescriptors = true;
        QCOMPARE(os::runBlocking(command).value().exitCode, 1);
    }

    void enforcesLimits()
    {
        const auto codeOf = [](const os::Command &command) {
            const auto result = os::runBlocking(command);
            return result ? QString() : result.error().code;
        };
        QCOMPARE(codeOf({{"sleep", "600"}, 1}), code::deadline);
        QCOMPARE(codeOf({.arguments = {"yes"}, .maxOutputBytes = 10}), code::limit);
        const auto deny = [] { return Result<void>(fail(code::denied, "no")); };
        QCOMPARE(codeOf({.arguments = {"sleep", "600"}, .check = deny}), code::denied);
        const os::Command truncated{
            .arguments = {"seq", "99999"}, .maxOutputBytes = 4, .truncatesOutput = true};
        QCOMPARE(os::runBlocking(truncated).value().output, "1\n2\n");
    }

    void cancellingKillsAndReaps()
    {
        int pid = 0;
        os::Command command{{"sleep", "600"}};
        command.started = [&](int started) { pid = started; };
        os::run(command).spawn(this, ignore).cancel();
        QVERIFY(pid > 0);
        QTRY_VERIFY(kill(pid, 0) != 0);
    }
};

QD_TEST_MAIN(TestProcess)
#include "tst_process.moc"
