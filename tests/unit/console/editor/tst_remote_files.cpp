// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/files/remote_files.h"
#include "shared/os/files.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>
#include <QTemporaryDir>

using namespace qd;

namespace {

/// Stands in for a container.
Task<os::Output> runHere(files::RemoteCommand remote)
{
    os::Command command{remote.arguments};
    for (QByteArray piece; remote.input && !(piece = remote.input().value()).isEmpty();)
        command.input += piece;
    const auto ended = co_await os::run(command);
    QD_CO_TRY(ended);
    QD_CO_TRY(remote.output(ended->output));
    co_return ended;
}

template <class T>
Result<T> resultOf(Task<T> task)
{
    QObject owner;
    std::optional<Result<T>> result;
    std::move(task).spawn(&owner, [&](const Result<T> &ended) { result = ended; });
    (void)qd::test::waitFor([&] { return result.has_value(); });
    return result.value();
}

struct Sandbox : QTemporaryDir {
    Sandbox() { sh("mkdir here there outside"); }
    QByteArray sh(const QString &script) const
    {
        const auto ended =
            os::runBlocking({.arguments = {"sh", "-ec", script}, .directory = path()});
        return ended->output + ended->errors;
    }
    files::Copy copy(const QString &from, const QString &to) const
    {
        return {filePath(from), filePath(to)};
    }
};

} // namespace

class TestRemoteFiles : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void anyNameIsCopiedAndListed()
    {
        QRandomGenerator random(1);
        const QString alphabet = "-*$'\" \n\\.%1té";
        for (int round = 0; round < 10; ++round) {
            const Sandbox box;
            QString name;
            while (name.size() < 6)
                name += alphabet[random.bounded(int(alphabet.size()))];
            QVERIFY(overwriteFile(box.filePath(name), "data"));
            QVERIFY(resultOf(files::upload(runHere, box.copy(name, "there"), false)));
            const auto entries = resultOf(files::list(runHere, box.filePath("there"))).value();
            QCOMPARE(entries.size(), 1);
            QCOMPARE(entries[0].name, name);
            QCOMPARE(entries[0].size, 4);
            QVERIFY(resultOf(files::download(runHere, box.copy("there/" + name, "here"), false)));
            QCOMPARE(readOrEmpty(box.filePath("here/" + name)), "data");
        }
    }

    void nothingIsOverwrittenUnasked()
    {
        const Sandbox box;
        box.sh(
            "mkdir here/d there/d; echo new >here/d/a; echo old >there/d/a; echo kept >there/d/b;"
            "chmod 4755 there/d/b; ln -s ../outside/x here/d.1");
        QCOMPARE(
            resultOf(files::download(runHere, box.copy("there/d", "here"), true)).value(),
            box.filePath("here/d.2"));
        QCOMPARE(
            box.sh("cat here/d/a here/d.2/a; ls outside; find here -perm -4000"), "new\nold\n");
        const auto refused = resultOf(files::upload(runHere, box.copy("here/d", "there"), false));
        QVERIFY(!refused && refused.error().code == code::conflict);
        QCOMPARE(box.sh("cat there/d/a"), "old\n");
        QVERIFY(resultOf(files::upload(runHere, box.copy("here/d", "there"), true)));
        QCOMPARE(box.sh("cat there/d/a there/d/b; ls -A there"), "new\nkept\nd\n");
    }

    void aLinkToADirectoryIsADirectory()
    {
        const Sandbox box;
        box.sh("ln -s ../outside here/z; ln -s absent here/a; echo x >outside/x");
        const auto entries = resultOf(files::list(runHere, box.filePath("here"))).value();
        QVERIFY(entries[0].name == "z" && entries[0].isDirectory && !entries[1].isDirectory);
        QVERIFY(resultOf(files::upload(runHere, box.copy("here/z", "there"), false)));
        QCOMPARE(box.sh("find there -type f"), "there/z/x\n");
        QVERIFY(!resultOf(files::list(runHere, box.filePath("absent"))));
        QVERIFY(!files::parseListing(""));
    }

    void aBadArchiveLeavesNothing()
    {
        for (const char *script :
             {"tar -cPf - --transform s,f,../../../outside/f, f",
              "ln -s $PWD/outside l; tar -cf - --transform s,^f,l/f, l f",
              "ln -s ../../../outside l; tar -cf - --transform s,^f,l/f, l f",
              "tar -cf - -C /dev null", "tar -czf - f", "tar -cf - f | head -c 600",
              "tar -cf - f; exit 1"}) {
            const Sandbox box;
            box.sh("seq 1000 >f");
            const auto run = [&](files::RemoteCommand command) {
                command.arguments =
                    QStringList{"sh", "-ec", QString("cd \"$0\"; ") + script, box.path()};
                return runHere(command);
            };
            QVERIFY2(!resultOf(files::download(run, box.copy("there", "here"), true)), script);
            QCOMPARE(box.sh("find here outside -mindepth 1"), "");
        }
    }
};

QD_TEST_MAIN(TestRemoteFiles)
#include "tst_remote_files.moc"
