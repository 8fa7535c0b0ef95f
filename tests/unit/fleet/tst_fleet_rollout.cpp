// SPDX-License-Identifier: GPL-3.0-or-later
// How instances, and the copies of a global unit, get another text, as the engine decides on it.
#include "shared/formats/codec/codec.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/tasked_fleet.h"

#include <QJsonDocument>

using namespace qd;
using namespace qd::test;

class TestFleetRollout : public QObject {
    Q_OBJECT

    /// Four instances, of which web@1 is only loaded, and a rollout with two canaries.
    static FleetTask &startCanaries(Fleet &fleet)
    {
        for (const char *unit : {"web@1", "web@2", "web@3", "web@4"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].hash = QStringLiteral("old");
        }
        fleet.view.units[named("web@1")].desired = Unit::Target::Loaded;
        FleetTask &task = fleet.rollout(named("web@"), "new");
        task.canary = 2;
        runAll(fleet);
        return task;
    }
    static void runAll(Fleet &fleet)
    {
        for (int step = 0; step < 5; ++step) {
            fleet.settle();
            fleet.start();
        }
    }

private Q_SLOTS:
    void canariesWaitForPromotionAcrossALeaderChange()
    {
        Fleet fleet(2);
        FleetTask &task = startCanaries(fleet);
        QCOMPARE(fleet.having("new"), (QStringList{named("web@2"), named("web@3")}));
        QVERIFY(task.awaitsPromotion);
        fleet.now = fleet.now.addDays(1);
        task = timedAnew(readTask(encode(task)).value(), fleet.now);
        runAll(fleet);
        QCOMPARE(fleet.having("new").size(), 2);
        QVERIFY(task.awaitsPromotion);
        task.promoted = true;
        runAll(fleet);
        QCOMPARE(fleet.having("new").size(), 4);
        QCOMPARE(task.stage, Stage::Done);
    }

    void aCanaryThatFailsLateIsRolledBack()
    {
        Fleet fleet(2);
        const FleetTask &task = startCanaries(fleet);
        fleet.view.units[named("web@3")].health = Health::Failed;
        runAll(fleet);
        QCOMPARE(fleet.having("old").size(), 4);
        QCOMPARE(task.stage, Stage::Stopped);
        QVERIFY(!task.awaitsPromotion);
    }

    void aCanaryThatStartsAgainGetsANewDeadline()
    {
        Fleet fleet(2);
        const FleetTask &task = startCanaries(fleet);
        fleet.now = fleet.now.addDays(1);
        fleet.view.units[named("web@2")].health = Health::Pending;
        fleet.settle();
        QVERIFY(!task.awaitsPromotion && !task.goesBack);
        runAll(fleet);
        QVERIFY(task.awaitsPromotion);
    }

    void tasksOfEarlierReleasesAreRead()
    {
        const auto old =
            readTask(R"({"id":"web@.service","kind":"Rollout","stage":"Running","pause":3})");
        QVERIFY(old && old->pause == 3 && !old->isInCanaryPhase());
        const auto canary = readTask(R"({"id":"web@.service","kind":"CanaryRollout","canary":1})");
        QVERIFY(canary && canary->kind == FleetTask::Kind::Rollout && canary->isInCanaryPhase());
        QCOMPARE(readTask(encode(*canary)), canary);
    }

    void instancesGetTheirTemplatesTextStepByStep()
    {
        Fleet fleet(2);
        for (const char *unit : {"web@1", "web@2", "web@3", "web@4", "web"})
            fleet.add(unit, 1);
        fleet.view.units[named("web@4")].hash = QStringLiteral("new"); // made since then
        FleetTask &task = fleet.rollout(named("web@"), "new");
        task.pause = 30;
        task.rollback = false;
        fleet.settle();
        QCOMPARE(fleet.having("new"), (QStringList{named("web@1"), named("web@4")}));
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.having("new").size(), 2); // the pause
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(
            fleet.having("new"), (QStringList{named("web@1"), named("web@2"), named("web@4")}));
        fleet.start();
        fleet.settle();
        // One fails after a while: the last one keeps the text that it has.
        fleet.view.units[named("web@1")].health = Health::Failed;
        fleet.settle();
        QCOMPARE(fleet.tasks.value(task.id).stage, Stage::Stopped);
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(fleet.having("new").size(), 3);
        // Mended, it goes on with those that are left.
        fleet.start();
        task.stage = Stage::Running;
        task.pause = 0;
        task.moves.clear();
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.tasks.value(task.id).stage, Stage::Done);
        QCOMPARE(fleet.having("new").size(), 4);
    }

    void aRolloutThatFailsGivesTheEarlierTextBack()
    {
        Fleet fleet(2);
        for (const char *unit : {"web@1", "web@2", "web@3", "web@4"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].hash = QStringLiteral("old");
        }
        const FleetTask &task = fleet.rollout(named("web@"), "new");
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.having("new"), (QStringList{named("web@1"), named("web@2")}));
        fleet.view.units[named("web@2")].health = Health::Failed;
        fleet.settle();
        // First the one that does not run, then, when it does, the other one.
        QCOMPARE(fleet.having("new"), QStringList{named("web@1")});
        QVERIFY(task.goesBack);
        QCOMPARE(task.reason, QStringLiteral("web@2.service is not running: the unit failed"));
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.having("new"), QStringList());
        QCOMPARE(task.stage, Stage::Running);
        fleet.start();
        fleet.settle();
        QCOMPARE(task.stage, Stage::Stopped);
        QCOMPARE(fleet.having("old").size(), 4);
        QCOMPARE(task.moves.size(), 2); // the others were left in peace
    }

    void aRolloutGoesBackAlsoPastWhatDidNotRunBefore()
    {
        Fleet fleet(2);
        for (const char *unit : {"web@1", "web@2"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].hash = QStringLiteral("old");
        }
        const FleetTask &task = fleet.rollout(named("web@"), "new");
        fleet.settle();
        fleet.start();
        fleet.settle();
        fleet.now = fleet.now.addSecs(3'600); // the second does not come up
        fleet.settle();
        QCOMPARE(task.reason, QStringLiteral("web@2.service did not start in time"));
        QCOMPARE(fleet.having("old"), QStringList{named("web@2")});
        fleet.view.units[named("web@2")].health = Health::Failed;
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.having("old").size(), 2);
        QCOMPARE(task.stage, Stage::Stopped);
    }

    void theLastOnesOfARolloutHaveToOutlastThePauseToo()
    {
        Fleet fleet(1);
        fleet.add("web@1", 1);
        fleet.view.units[named("web@1")].hash = QStringLiteral("old");
        FleetTask &task = fleet.rollout(named("web@"), "bad");
        task.pause = 30;
        fleet.settle();
        fleet.run("web@1", "first");
        fleet.now = fleet.now.addSecs(29);
        fleet.view.units[named("web@1")].health = Health::Failed;
        fleet.settle();
        QCOMPARE(fleet.having("old").size(), 1);
        task = {};
        fleet.rollout(named("web@"), "good").pause = 30;
        fleet.settle();
        fleet.run("web@1", "second");
        QCOMPARE(task.stage, Stage::Running);
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(task.stage, Stage::Done);
    }

    void aGlobalUnitKeepsItsTextUntilTheLastPauseIsOver()
    {
        Fleet fleet(1);
        fleet.add("log", 0, "Global=true\n");
        fleet.rollout(named("log"), "new").pause = 30;
        fleet.settle();
        fleet.view.units[named("log")].copies[idOf(1)].health = Health::Well;
        fleet.settle();
        QCOMPARE(fleet.having("new"), QStringList());
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(fleet.having("new"), QStringList{named("log")});
    }

    void aRolloutTakesACrashLoopForAFailure()
    {
        Fleet fleet(1);
        for (const char *unit : {"web@1", "web@2"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].hash = QStringLiteral("old");
        }
        FleetTask &task = fleet.rollout(named("web@"), "new");
        task.pause = 30;
        fleet.settle();
        fleet.run("web@1", "first");
        fleet.view.units[named("web@1")].health = Health::Pending; // it waits for its restart
        fleet.settle();
        QVERIFY(!task.goesBack);
        fleet.run("web@1", "second");
        QCOMPARE(
            task.reason,
            QStringLiteral("web@1.service is not running: it exited and was restarted"));
        QCOMPARE(fleet.having("old").size(), 2);
        fleet.run("web@1", "third");
        QCOMPARE(task.stage, Stage::Stopped);
        QCOMPARE(task.moves.first().state, State::Moved);
    }

    void aRolloutTakesNoOtherNewRunForACrash()
    {
        Fleet fleet(2);
        fleet.add("web@1", 1);
        fleet.add("web@2", 2);
        FleetTask &task = fleet.rollout(named("web@"), "new");
        task.pause = 30;
        fleet.settle();
        fleet.run("web@1", "first");
        fleet.view.machines.remove(idOf(1));
        fleet.settle();
        fleet.run("web@1", "on another machine");
        fleet.run("web@1", ""); // it has ended well
        fleet.run("web@1", "by a timer");
        QVERIFY(!task.goesBack);
        QCOMPARE(task.moves.first().state, State::Moved);
    }

    void aRolloutTakesACrashLoopOfAGlobalUnitForAFailure()
    {
        Fleet fleet(2);
        fleet.add("log", 0, "Global=true\n");
        PlannedUnit &log = fleet.view.units[named("log")];
        log.hash = QStringLiteral("old");
        const FleetTask &task = fleet.rollout(log.name, "new");
        fleet.settle();
        log.copies[idOf(1)] = {Health::Well, QStringLiteral("first")};
        fleet.settle();
        QVERIFY(hasNewText(task, idOf(2)));
        log.copies[idOf(1)].invocationId = QStringLiteral("second");
        fleet.settle();
        QVERIFY(task.goesBack);
        QVERIFY(!hasNewText(task, idOf(1)));
    }

    void aRolloutHeedsNoInstanceThatHadNoPlaceBefore()
    {
        Fleet fleet(1);
        fleet.add("web@1", 1);
        fleet.add("web@2", 0, "MachineMetadata=disk=ssd\n"); // no machine has it
        fleet.add("web@3", 1);
        FleetTask &task = fleet.rollout(named("web@"), "new");
        for (int i = 0; i < 3; ++i) {
            fleet.settle();
            fleet.start();
        }
        QCOMPARE(task.stage, Stage::Done);
        QCOMPARE(fleet.having("new").size(), 3);
        // One that has lost its place with the new text does not run.
        task = {};
        fleet.rollout(named("web@"), "bad");
        fleet.settle();
        fleet.view.units[named("web@1")].need = fleet.view.units.value(named("web@2")).need;
        fleet.settle();
        QCOMPARE(task.reason, QStringLiteral("web@1.service is not running: no node can run it"));
        QCOMPARE(fleet.having("new").size(), 3);
    }

    void aGlobalUnitGetsItsTextMachineByMachine()
    {
        Fleet fleet(3);
        fleet.add("log", 0, "Global=true\n");
        PlannedUnit &log = fleet.view.units[named("log")];
        log.hash = QStringLiteral("old");
        FleetTask &task = fleet.rollout(log.name, "new");
        const auto withNew = [&] {
            QList<bool> out;
            for (int i = 1; i <= 3; ++i)
                out.append(hasNewText(task, idOf(i)));
            return out;
        };
        fleet.settle();
        QCOMPARE(withNew(), (QList<bool>{true, false, false}));
        log.copies[idOf(1)].health = Health::Well;
        fleet.settle();
        QCOMPARE(withNew(), (QList<bool>{true, true, false}));
        log.copies[idOf(2)].health = Health::Failed;
        fleet.settle();
        QCOMPARE(withNew(), (QList<bool>{true, false, false})); // back, the failed one first
        log.copies[idOf(2)].health = Health::Well;
        fleet.settle();
        QCOMPARE(withNew(), (QList<bool>{false, false, false}));
        QCOMPARE(task.stage, Stage::Running);
        log.copies[idOf(1)].health = Health::Well;
        fleet.settle();
        QCOMPARE(task.stage, Stage::Stopped);
        QCOMPARE(log.hash, QStringLiteral("old"));
        // The next attempt comes to its end: only now the unit itself has the text.
        task = {};
        fleet.rollout(log.name, "new").atOnce = 2;
        log.copies.clear();
        fleet.settle();
        QCOMPARE(withNew(), (QList<bool>{true, true, false}));
        log.copies = {{idOf(1), {Health::Well}}, {idOf(2), {Health::Well}}};
        fleet.settle();
        QCOMPARE(log.hash, QStringLiteral("old"));
        log.copies[idOf(3)].health = Health::Well;
        fleet.settle();
        QCOMPARE(log.hash, QStringLiteral("new"));
        QCOMPARE(task.stage, Stage::Done);
    }

    void aMachineLooksAtTheRolloutOfAGlobalUnit()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        const QString log = named("log");
        const QString text = QStringLiteral("[X-Fleet]\nGlobal=true\n");
        const QString hash = unitfile::fleetHash(text.toUtf8());
        const QString next(40, u'f');
        for (int i = 1; i <= 2; ++i)
            state.apply(keys.machineObject(idOf(i)), encode(MachineDocument{idOf(i), {}, {}, {}}));
        state.apply(keys.unit(hash), encodeUnitText(text));
        state.apply(keys.jobObject(log), encodeJob(log, hash));
        state.apply(keys.targetState(log), QByteArray("launched"));
        FleetTask task;
        task.kind = FleetTask::Kind::Rollout;
        task.hash = next;
        task.moves = {
            {log, idOf(1), idOf(1), State::Moving, {}, hash},
            {log, idOf(2), idOf(2), State::Waiting, {}, hash}};
        state.apply(keys.task(log), encode(task));
        QCOMPARE(state.wantedOn(idOf(1)).value(log).hash, next);
        QCOMPARE(state.wantedOn(idOf(2)).value(log).hash, hash);
        for (int i = 1; i <= 2; ++i) {
            StateDocument document;
            document.activeState = QStringLiteral("active");
            document.unitHash = hash;
            document.invocationId = QStringLiteral("run");
            state.apply(keys.state(log, idOf(i)), encode(document));
        }
        const auto copies = state.view({}).units.value(log).copies;
        QCOMPARE(copies.value(idOf(1)).health, Health::Pending); // it has the earlier one still
        QCOMPARE(copies.value(idOf(2)), (UnitCopy{Health::Well, QStringLiteral("run")}));
        task.stage = Stage::Stopped;
        state.apply(keys.task(log), encode(task));
        QCOMPARE(state.wantedOn(idOf(1)).value(log).hash, hash);
    }
};

QD_TEST_MAIN(TestFleetRollout)
#include "tst_fleet_rollout.moc"
