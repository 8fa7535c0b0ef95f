// SPDX-License-Identifier: GPL-3.0-or-later
// The progress bar of qdctl. tests/conformance/console/qdctl.py runs it on a pseudo-terminal.
#include "tests/support/proof.h"
#include "tests/unit/console/cli/fake_client.h"

using namespace qd;
using namespace qd::test;

class TestCliProgress : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theLineShowsTheFractionAndTheTime()
    {
        QCOMPARE(
            cli::progressLine({s("Keys"), 1, 4}, 67'000, 80),
            QByteArray("Keys [=====>              ]  25%  1/4  1:07"));
        QCOMPARE(
            cli::progressLine({s("Up"), 4096, 2048, true}, 0, 80),
            QByteArray("Up [====================] 100%  4.0K/2.0K  0:00"));
        QCOMPARE(
            cli::progressLine({s("Wait")}, 400, 80),
            QByteArray("Wait [  <=>               ]  0:00"));
        QCOMPARE(cli::progressLine({s("Keys"), 1, 4}, 0, 40), QByteArray("Keys  25%  1/4  0:00"));
    }

    void theLineNeitherWrapsNorControlsTheTerminal()
    {
        const cli::ProgressReport progress{QString::fromUtf8("\x1b[2J\r\u4e16").repeated(50), 1, 3};
        for (int columns = 1; columns < 200; ++columns) {
            const QByteArray line = cli::progressLine(progress, 0, columns);
            QCOMPARE(line.size(), columns - 1);
            QVERIFY(std::all_of(line.begin(), line.end(), [](char c) { return c >= ' '; }));
        }
    }

    void anUnfinishedLineIsNotOverwritten()
    {
        QByteArray screen;
        const auto write = [&screen](const QByteArray &bytes) { screen += bytes; };
        cli::ProgressBar bar(write, [] { return 9; });
        bar.show({s("x"), 1, 2});
        bar.writeAbove(write, "a");
        bar.show({s("x"), 2, 2});
        bar.writeAbove(write, "b\n");
        bar.hide();
        QCOMPARE(screen, QByteArray("\r  50%  1\x1b[K\r\x1b[Kab\n\r 100%  2\x1b[K\r\x1b[K"));
    }

    void aDrainShowsABarExceptWithJson()
    {
        for (const bool json : {false, true}) {
            Node node;
            node.id = node.name = s("n1");
            FleetTask task;
            task.id = node.id;
            task.kind = FleetTask::Kind::Drain;
            const auto client = std::make_shared<FakeClient>();
            client->answers.insert(s("node.list"), listAnswer(9, codec::listToCbor<Node>({node})));
            client->answers.insert(s("node.sites"), QCborMap{{s("items"), QCborArray()}});
            client->answers.insert(s("fleet.plan"), codec::toCbor(task));
            client->answers.insert(s("node.drain"), codec::toCbor(task));
            QByteArray screen;
            Shell shell(client);
            shell.output.setProgressBar(std::make_shared<cli::ProgressBar>(
                [&screen](const QByteArray &bytes) { screen += bytes; }, [] { return 80; }));
            shell.start(words(json ? "node drain n1 --json" : "node drain n1"));
            QTRY_VERIFY(client->live.contains(s("fleetTasks")));
            task.moves = {
                {s("db.service"), task.id, {}, UnitMove::State::Waiting, {}},
                {s("web.service"), task.id, s("n2"), UnitMove::State::Moved, {}}};
            task.stage = FleetTask::Stage::Done;
            Q_EMIT client->live.value(s("fleetTasks"))->changed({codec::toCbor(task)}, {});
            QCOMPARE(shell.await(), 0);
            QVERIFY(!shell.out.contains('\r'));
            QCOMPARE(screen.isEmpty(), json);
            QCOMPARE(screen.contains("Draining n1 [==========>         ]  50%  1/2"), !json);
            QCOMPARE(screen.endsWith("\r\x1b[K"), !json);
        }
    }
};

QD_TEST_MAIN(TestCliProgress)
#include "tst_cli_progress.moc"
