// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/proof.h"
#include "tests/unit/units/engine/world.h"

#include <csignal>

using namespace qd::units;
using namespace qd::units::test;

/// An engine that is killed, and the next one, which goes on where it was.
class TestTakeover : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aServiceStaysTheSame();
    void anEndMeanwhileIsObeyed();
    void anEndThatNobodyCanTellIsSaid();
    void aStartGoesOnInTheMiddle();
    void aProcessThatWasJustStartedIsNotStartedTwice_data();
    void aProcessThatWasJustStartedIsNotStartedTwice();
    void anEndThatWasHeardAndNotWrittenDown();
    void aRestartComesWhenItWasTo();
    void whatAServiceHasLeftWaitsForItsStart();
    void aStopGoesOnAndEnds();
    void jobsWaitOnInTheirOrder();
    void whatIsLeftOfAOneshotStays();
    void aFrozenServiceStaysSo();
    void aBusServiceHasItsNameUntilTheBusSaysOtherwise();
    void aSocketListensOn();
    void timersAndPathsWait();
    void mountsSwapsAndAutomounts();
    void aScopeLivesAsLongAsItsProcesses();
    void snapshotsAndTheEnvironment();
    void theEnvironmentIsThatOfEnginesOfBeforeToo();
    void filesThatHaveChangedMeanwhile();
    void withoutAMemoryTheGroupsTell();
    void whatIsNobodysIsEnded();
};

void TestTakeover::aServiceStaysTheSame()
{
    QD_PROVES("S7", "S66");
    World w;
    w.file("a.service", "Type=notify\nExecStart=/bin/sleep\nRestart=always\nRestartSec=0\n");
    w.ask(JobType::Start, "a.service").value();
    w.settle();
    w.exit("a.service");
    w.advance(1);
    w.notify("a.service", "READY=1\nSTATUS=as ever");
    QCOMPARE(w.state("a.service"), "active/running");
    const Unit before = w.unit("a.service");
    const QStringList runs = w.runs();

    w.clock.ms += 5000;
    w.replaceEngine();
    w.settle();
    const Unit &now = w.unit("a.service");
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(now.run.mainPid, before.run.mainPid);
    QCOMPARE(now.run.restarts, 1U);
    QCOMPARE(now.run.statusText, "as ever");
    QCOMPARE(now.invocationId, before.invocationId);
    QCOMPARE(now.activeEnter.monotonicUs, before.activeEnter.monotonicUs);
    QCOMPARE(now.run.main.start.realtimeUs, before.run.main.start.realtimeUs);
    QCOMPARE(now.service.of(ExecKind::Start).first().run.pid, before.run.mainPid);
    QCOMPARE(w.runs(), runs);
    QCOMPARE(w.stop("a.service"), "done");
    QCOMPARE(w.processCount("a.service"), 0);
}

void TestTakeover::anEndMeanwhileIsObeyed()
{
    QD_PROVES("S69");
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\nRestart=on-failure\nRestartSec=3\n");
    w.file("b.service", "ExecStart=/bin/sleep\nRestart=on-failure\n");
    w.start("a.service");
    w.start("b.service");
    const qint32 a = w.mainPid("a.service");
    const qint32 b = w.mainPid("b.service");
    w.replaceEngine([&] {
        w.driver.end(a, CLD_EXITED, 7);
        w.driver.end(b, CLD_EXITED, 0);
        w.driver.loseEngine();
    });
    w.settle();
    QCOMPARE(w.state("a.service"), "activating/auto-restart");
    QCOMPARE(w.unit("a.service").run.main.status, 7);
    QCOMPARE(w.state("b.service"), "gone");
    w.advance(3000);
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(w.unit("a.service").run.restarts, 1U);
}

void TestTakeover::anEndThatNobodyCanTellIsSaid()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\nRestart=always\nRestartSec=0\n");
    w.start("a.service");
    const qint32 pid = w.mainPid("a.service");
    w.driver.knowsStrangers = false;
    w.replaceEngine([&] {
        w.driver.end(pid, CLD_KILLED, SIGKILL);
        w.driver.loseEngine();
    });
    w.settle();
    QVERIFY(w.wasSaid(QStringLiteral("Process %1 exited with an unknown status").arg(pid)));
    w.advance(1);
    QCOMPARE(w.state("a.service"), "active/running");
    QVERIFY(w.mainPid("a.service") != pid);
}

void TestTakeover::aStartGoesOnInTheMiddle()
{
    World w;
    w.file(
        "a.service", "Type=oneshot\nExecStartPre=/bin/wait\nExecStart=/bin/sleep 1\n"
                     "ExecStart=/bin/sleep 2\nTimeoutStartSec=20\nRemainAfterExit=yes\n");
    const JobId job = w.ask(JobType::Start, "a.service").value();
    w.settle();
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("a.service"), "activating/start-pre");
    w.exit("a.service");
    QCOMPARE(w.state("a.service"), "activating/start");
    w.replaceEngine();
    w.settle();
    w.exit("a.service");
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.resultOf(job), "pending");
    w.exit("a.service");
    QCOMPARE(w.state("a.service"), "active/exited");
    QCOMPARE(w.resultOf(job), "done");
    QCOMPARE(
        w.runs(),
        QStringList({"a.service /bin/wait", "a.service /bin/sleep 1", "a.service /bin/sleep 2"}));
}

void TestTakeover::aProcessThatWasJustStartedIsNotStartedTwice_data()
{
    QTest::addColumn<QByteArray>("text");
    QTest::addColumn<int>("killedAfter");
    QTest::addColumn<QString>("expected");
    QTest::newRow("simple") << QByteArray("ExecStart=/bin/sleep\n") << 1 << "active/running";
    QTest::newRow("exec") << QByteArray("Type=exec\nExecStart=/bin/sleep\n") << 1
                          << "active/running";
    QTest::newRow("before") << QByteArray("ExecStartPre=/bin/true\nExecStart=/bin/sleep\n") << 1
                            << "active/running";
    QTest::newRow("after") << QByteArray("ExecStartPre=/bin/true\nExecStart=/bin/sleep\n") << 2
                           << "active/running";
    QTest::newRow("oneshot") << QByteArray("Type=oneshot\nExecStart=/bin/true\nExecStart=/bin/true"
                                           "\nRemainAfterExit=yes\n")
                             << 2 << "active/exited";
    QTest::newRow("notify") << QByteArray("Type=notify\nExecStart=/bin/sleep\n") << 1
                            << "activating/start";
}

void TestTakeover::aProcessThatWasJustStartedIsNotStartedTwice()
{
    QFETCH(QByteArray, text);
    QFETCH(int, killedAfter);
    World w;
    w.file("a.service", text);
    w.driver.killedAfter = killedAfter;
    bool killed = false;
    try {
        w.start("a.service");
    } catch (const Killed &) {
        killed = true;
    }
    QVERIFY(killed);
    w.replaceEngine();
    w.settle();
    QTEST(w.state("a.service"), "expected");
    QCOMPARE(w.runs().size(), text.count("Exec"));
}

void TestTakeover::anEndThatWasHeardAndNotWrittenDown()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\nExecStopPost=/bin/true\nRestart=no\n");
    w.start("a.service");
    w.driver.killedAfter = 1; // by what follows from the end
    bool killed = false;
    try {
        w.exit("a.service", 5);
    } catch (const Killed &) {
        killed = true;
    }
    QVERIFY(killed);
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("a.service"), "failed/failed");
    QCOMPARE(w.runs().size(), 2);
}

void TestTakeover::aRestartComesWhenItWasTo()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\nRestart=always\nRestartSec=10\n");
    w.start("a.service");
    w.exit("a.service", 1);
    w.advance(4000);
    w.replaceEngine();
    w.advance(5900);
    QCOMPARE(w.state("a.service"), "activating/auto-restart");
    w.advance(200);
    QCOMPARE(w.state("a.service"), "active/running");
}

void TestTakeover::whatAServiceHasLeftWaitsForItsStart()
{
    World w;
    w.file("first.service", "ExecStartPre=/bin/wait\nExecStart=/bin/sleep\n");
    w.file(
        "a.service", "[Unit]\nAfter=first.service\n[Service]\nExecStart=/bin/sleep\n"
                     "FileDescriptorStoreMax=2\n");
    w.start("a.service");
    w.driver.carried = 1;
    w.notify("a.service", "FDSTORE=1");
    QCOMPARE(w.driver.storedFiles("a.service"), 1U);
    w.ask(JobType::Start, "first.service").value();
    w.ask(JobType::Restart, "a.service").value();
    w.settle();
    QCOMPARE(w.state("a.service"), "inactive/dead"); // until the other one is up
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.driver.storedFiles("a.service"), 1U);
    w.exit("first.service");
    QCOMPARE(w.state("a.service"), "active/running");
    QVERIFY(w.driver.requests.last().takesStored);
    QCOMPARE(w.stop("a.service"), "done");
    QCOMPARE(w.driver.storedFiles("a.service"), 0U);
}

void TestTakeover::aStopGoesOnAndEnds()
{
    World w;
    w.file("a.service", "ExecStart=/bin/stubborn\nTimeoutStopSec=10\n");
    w.start("a.service");
    const JobId job = w.ask(JobType::Stop, "a.service").value();
    w.settle();
    w.advance(5000);
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("a.service"), "deactivating/stop-sigterm");
    w.advance(5001);
    QCOMPARE(w.state("a.service"), "failed/failed");
    QCOMPARE(w.result("a.service"), "timeout");
    QCOMPARE(w.resultOf(job), "done");
}

void TestTakeover::jobsWaitOnInTheirOrder()
{
    World w;
    w.file("first.service", "Type=oneshot\nExecStart=/bin/sleep\n");
    w.file(
        "then.service", "[Unit]\nRequires=first.service\nAfter=first.service\n"
                        "[Service]\nExecStart=/bin/sleep\n");
    const JobId job = w.ask(JobType::Start, "then.service").value();
    w.settle();
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.manager.jobs().size(), 2);
    QCOMPARE(w.state("then.service"), "inactive/dead");
    w.exit("first.service");
    QCOMPARE(w.state("then.service"), "active/running");
    QCOMPARE(w.resultOf(job), "done");
    QVERIFY(w.ask(JobType::Stop, "then.service").value() > job);
}

void TestTakeover::whatIsLeftOfAOneshotStays()
{
    World w;
    w.file("a.service", "Type=oneshot\nExecStart=/bin/true\nRemainAfterExit=yes\n");
    w.file("b.service", "ExecStart=/bin/false\n");
    w.start("a.service");
    w.start("b.service");
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("a.service"), "active/exited");
    QCOMPARE(w.state("b.service"), "failed/failed");
    QCOMPARE(w.unit("b.service").run.main.status, 1);
    QCOMPARE(w.runs().size(), 2);
    // What was made for its run, its own /tmp for one, is as much its own without a process.
    QCOMPARE(w.driver.takenOver, QSet<QString>{"a.service"});
}

void TestTakeover::aFrozenServiceStaysSo()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\n");
    w.start("a.service");
    QVERIFY(w.manager.freeze("a.service", true));
    w.settle();
    w.replaceEngine();
    w.settle();
    QVERIFY(w.unit("a.service").frozen);
    QCOMPARE(w.stop("a.service"), "done");
    QVERIFY(w.driver.log.contains("unfreeze a.service"));
}

void TestTakeover::aBusServiceHasItsNameUntilTheBusSaysOtherwise()
{
    World w;
    w.file(
        "a.service",
        "Type=dbus\nBusName=org.example.A\nExecStart=/bin/sleep\nExecReload=/bin/true\n");
    w.file("b.service", "Type=dbus\nBusName=org.example.B\nExecStart=/bin/sleep\n");
    w.file("dbus.socket", "[Socket]\nListenStream=/run/bus\n")
        .file("dbus.service", "ExecStart=/bin/sleep\n");
    w.ask(JobType::Start, "a.service").value();
    w.ask(JobType::Start, "b.service").value();
    w.settle();
    w.manager.busNameChanged("org.example.A", true);
    w.settle();
    QCOMPARE(w.state("a.service"), "active/running");
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.manager.busNames(), QSet<QString>{"org.example.A"});
    QCOMPARE(w.reload("a.service"), "done");
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(w.state("b.service"), "activating/start");
    w.manager.busNameChanged("org.example.B", true);
    w.manager.busNameChanged("org.example.A", false);
    w.settle();
    QCOMPARE(w.state("b.service"), "active/running");
    QCOMPARE(w.processCount("a.service"), 0);
}

void TestTakeover::aSocketListensOn()
{
    World w;
    w.file("a.socket", "[Socket]\nListenStream=/run/a\n")
        .file("a.service", "ExecStart=/bin/sleep\n");
    w.file("c.socket", "[Socket]\nListenStream=22\nAccept=yes\n");
    w.file("c@.service", "ExecStart=/bin/sleep\nStandardInput=socket\n");
    w.start("a.socket");
    w.start("c.socket");
    w.connectFrom("10.0.0.2", "c.socket");
    w.replaceEngine([&] { w.driver.waiting.insert("a.socket"); });
    w.settle();
    QCOMPARE(w.driver.log.filter("open ").size(), 2); // by the first engine
    QCOMPARE(w.driver.log.filter("close ").size(), 0);
    QCOMPARE(w.state("a.socket"), "active/running");
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(w.unit("c.socket").listening.connections.size(), 1);
    const QString served = w.unit("c.socket").listening.connections.keys().first();
    QCOMPARE(w.state(served), "active/running");
    w.exit(served);
    QCOMPARE(w.unit("c.socket").listening.connections.size(), 0);
    QVERIFY(w.driver.log.contains("drop 1"));
}

void TestTakeover::timersAndPathsWait()
{
    World w;
    w.file("a.timer", "[Timer]\nOnActiveSec=60\nOnUnitActiveSec=100\nAccuracySec=1us\n");
    w.file("a.service", "Type=oneshot\nExecStart=/bin/true\n");
    w.file("p.path", "[Path]\nPathExists=/there\nUnit=p.service\n");
    w.file("p.service", "ExecStart=/bin/sleep\n");
    w.start("a.timer");
    w.start("p.path");
    w.advance(50'000);
    w.replaceEngine([&] { w.driver.existing.insert("/there"); });
    w.settle();
    QCOMPARE(w.state("a.timer"), "active/waiting");
    QCOMPARE(w.state("p.service"), "active/running");
    w.advance(9999);
    QVERIFY(!w.runs().contains("a.service /bin/true"));
    w.advance(2);
    QCOMPARE(w.runs().count("a.service /bin/true"), 1);
    w.replaceEngine();
    w.advance(101'000);
    QCOMPARE(w.runs().count("a.service /bin/true"), 2);
}

void TestTakeover::mountsSwapsAndAutomounts()
{
    World w;
    w.file("data.mount", "[Mount]\nWhat=/dev/a\nWhere=/data\n");
    w.file("late.mount", "[Mount]\nWhat=tmpfs\nWhere=/late\nType=tmpfs\n");
    w.file("late.automount", "[Automount]\nWhere=/late\n");
    w.file("dev-b.swap", "[Swap]\nWhat=/dev/b\n");
    (void)w.ask(JobType::Start, "data.mount");
    (void)w.ask(JobType::Start, "dev-b.swap");
    w.start("late.automount");
    QCOMPARE(w.state("data.mount"), "activating/mounting");
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("data.mount"), "activating/mounting");
    w.mounted("/dev/a", "/data");
    w.swapped("/dev/b", true);
    for (const qint32 pid : w.driver.running.keys())
        w.driver.end(pid, CLD_EXITED, 0);
    w.settle();
    QCOMPARE(w.state("data.mount"), "active/mounted");
    QCOMPARE(w.state("dev-b.swap"), "active/active");
    const QString invocation = w.unit("data.mount").invocationId;
    w.replaceEngine([&] { w.driver.areas.clear(); });
    w.settle();
    QCOMPARE(w.state("data.mount"), "active/mounted");
    QCOMPARE(w.unit("data.mount").invocationId, invocation);
    QCOMPARE(w.state("dev-b.swap"), "gone");
    QCOMPARE(w.state("late.automount"), "active/waiting");
    w.lookAt("late.automount", 3);
    QCOMPARE(w.state("late.mount"), "activating/mounting");
    w.replaceEngine([&] { w.driver.automounts.clear(); });
    w.settle();
    QCOMPARE(w.state("late.automount"), "failed/failed");
}

void TestTakeover::aScopeLivesAsLongAsItsProcesses()
{
    World w;
    w.source.files["s.scope"] = "[Scope]\nRuntimeMaxSec=100\n";
    QVERIFY(w.manager.startTransient({{"s.scope", {4711}, {}}}, JobMode::Fail));
    w.settle();
    QCOMPARE(w.state("s.scope"), "active/running");
    w.replaceEngine();
    w.settle();
    QCOMPARE(w.state("s.scope"), "active/running");
    QVERIFY(w.unit("s.scope").transient);
    w.replaceEngine([&] { w.driver.running.remove(4711); });
    w.settle();
    QCOMPARE(w.state("s.scope"), "gone");
}

void TestTakeover::snapshotsAndTheEnvironment()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\n");
    w.start("a.service");
    QVERIFY(w.manager.createSnapshot("before", false));
    w.manager.changeEnvironment({}, {"PATH=/bin", "MORE=yes"});
    w.manager.startupEnded();
    w.settle();
    const Moment finished = w.manager.finished();
    w.clock.ms += 1000;
    w.replaceEngine();
    w.settle();
    QVERIFY(w.unit("before.snapshot").snapshot.units.contains("a.service"));
    QCOMPARE(w.manager.environment(), QStringList({"PATH=/bin", "MORE=yes"}));
    QCOMPARE(w.manager.finished().monotonicUs, finished.monotonicUs);
    w.stop("a.service");
    QCOMPARE(w.start("before.snapshot", JobMode::Isolate), "done");
    QCOMPARE(w.state("a.service"), "active/running");
    QVERIFY(w.driver.requests.last().environment.contains("MORE=yes"));
}

/// They kept one list, with the node's own variables as they were then.
void TestTakeover::theEnvironmentIsThatOfEnginesOfBeforeToo()
{
    World w;
    w.manager.changeEnvironment({}, {"MORE=yes"});
    w.manager.run();
    QCOMPARE(w.memory.kept.own().environment, QStringList({"PATH=/usr/bin", "MORE=yes"}));
    w.replaceEngine([&w] {
        const QCborArray all{"PATH=/old/bin", "LANG=C", "MORE=yes"};
        w.memory.kept.add(QCborMap{{"own", QCborMap{{"environment", all}}}});
    });
    QCOMPARE(w.manager.environment(), QStringList({"PATH=/usr/bin", "MORE=yes"}));
}

void TestTakeover::filesThatHaveChangedMeanwhile()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\n").file("b.service", "ExecStart=/bin/sleep\n");
    w.start("a.service");
    w.start("b.service");
    w.replaceEngine([&] {
        w.file("a.service", "ExecStart=/bin/other\n");
        w.source.files.remove("b.service");
    });
    w.settle();
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(w.state("b.service"), "active/running");
    QCOMPARE(w.restart("a.service"), "done");
    QCOMPARE(w.runs().last(), "a.service /bin/other");
    QCOMPARE(w.stop("b.service"), "done");
    QCOMPARE(w.processCount("b.service"), 0);
}

void TestTakeover::withoutAMemoryTheGroupsTell()
{
    World w;
    w.file("a.service", "ExecStart=/bin/parent\nExecStartPost=/bin/true\n");
    w.file("b.service", "Type=oneshot\nExecStart=/bin/sleep\nExecStart=/bin/true\n");
    w.start("a.service");
    w.start("b.service");
    const qint32 pid = w.mainPid("a.service");
    const QString invocation = w.unit("a.service").invocationId;
    w.replaceEngine({}, false);
    w.settle();
    QCOMPARE(w.state("a.service"), "active/running");
    QCOMPARE(w.mainPid("a.service"), pid);
    QCOMPARE(w.unit("a.service").invocationId, invocation);
    QCOMPARE(w.state("b.service"), "activating/start");
    QCOMPARE(w.start("a.service"), "done");
    w.exit("b.service");
    QCOMPARE(w.state("b.service"), "gone");
    QCOMPARE(w.runs().size(), 4);
}

void TestTakeover::whatIsNobodysIsEnded()
{
    World w;
    w.file("a.service", "ExecStart=/bin/sleep\n");
    w.start("a.service");
    w.replaceEngine([&] { w.source.files.remove("a.service"); }, false);
    w.settle();
    QCOMPARE(w.processCount("a.service"), 0);
    QVERIFY(w.wasSaid("Terminating leftover processes in /system.slice/a.service."));
}

QD_TEST_MAIN(TestTakeover)
#include "tst_takeover.moc"
