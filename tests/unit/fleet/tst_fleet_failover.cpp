// SPDX-License-Identifier: GPL-3.0-or-later
// A unit that fails where it is goes to another machine, when it asks for that.
#include "agent/fleet/engine/diagnosis.h"
#include "agent/fleet/engine/tasks/failover_plan.h"
#include "agent/fleet/engine/tasks/rebalance_plan.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/tasked_fleet.h"

using namespace qd;
using namespace qd::test;

class TestFleetFailover : public QObject {
    Q_OBJECT

    static void fail(Fleet &fleet, const char *unit)
    {
        fleet.view.units[named(unit)].health = Health::Failed;
        fleet.settle();
    }
    static void wait(Fleet &fleet, int seconds)
    {
        fleet.now = fleet.now.addSecs(seconds);
        fleet.settle();
    }

private Q_SLOTS:
    void aUnitSaysHowOftenItMoves()
    {
        const auto need = [](const QByteArray &fleet) {
            return readRequirements(named("web"), unitfile::parse("[X-Fleet]\n" + fleet));
        };
        QCOMPARE(need("").movesOnFailure, 0);
        QCOMPARE(need("MovesOnFailure=3\n").moveDelay, 10);
        QCOMPARE(need("MovesOnFailure=3\nMoveDelay=1min 30s\n").moveDelay, 90);
        QCOMPARE(need("MovesOnFailure=3\nGlobal=true\n").movesOnFailure, 0);
        const auto wrong = acceptable(
            named("web"),
            QStringLiteral("[Service]\nExecStart=/bin/true\n[X-Fleet]\nMoveDelay=soon\n"));
        QVERIFY(!wrong);
    }

    void aUnitThatDoesNotAskForItStaysWhereItFails()
    {
        Fleet fleet(2);
        fleet.add("web", 1);
        fail(fleet, "web");
        wait(fleet, 3'600);
        QCOMPARE(fleet.placeOf("web"), 1);
        QVERIFY(fleet.tasks.isEmpty());
    }

    void eachMoveWaitsTwiceAsLongAndTheLastOneIsTheLast()
    {
        Fleet fleet(4);
        fleet.add("web", 1, "MovesOnFailure=2\nMoveDelay=10\n");
        fleet.add("busy", 3);
        fail(fleet, "web");
        wait(fleet, 9);
        QCOMPARE(fleet.placeOf("web"), 1);
        wait(fleet, 1);
        QCOMPARE(fleet.placeOf("web"), 2);
        fail(fleet, "web");
        wait(fleet, 19);
        QCOMPARE(fleet.placeOf("web"), 2);
        wait(fleet, 1);
        QCOMPARE(fleet.placeOf("web"), 4); // the first one has nothing to do, but it failed there
        const FleetTask task = fleet.tasks.value(named("web"));
        QCOMPARE(task.moves.size(), 2);
        QCOMPARE(task.moves[0].state, State::Failed);
        QVERIFY(!isGivenUp(task));
        fail(fleet, "web");
        wait(fleet, 3'600);
        QCOMPARE(fleet.placeOf("web"), 4);
        QVERIFY(isGivenUp(fleet.tasks.value(named("web"))));
        // Somebody has mended it.
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.tasks.value(named("web")).stage, Stage::Done);
    }

    void theCountGoesOnWhileItsTaskIsRememberedAndWithAnotherTextAnew()
    {
        Fleet fleet(3);
        fleet.add("web", 1, "MovesOnFailure=1\n");
        fail(fleet, "web");
        wait(fleet, 10);
        QCOMPARE(fleet.placeOf("web"), 2);
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.tasks.value(named("web")).stage, Stage::Done);
        fail(fleet, "web"); // whoever is the engine now reads what stands in the store
        QVERIFY(isGivenUp(fleet.tasks.value(named("web"))));
        fleet.view.units[named("web")].hash = QStringLiteral("mended, they thought");
        fleet.settle();
        wait(fleet, 10);
        QCOMPARE(fleet.placeOf("web"), 1);
        fleet.view.units[named("web")].desired = Unit::Target::Loaded;
        fleet.settle();
        QCOMPARE(fleet.tasks.value(named("web")).stage, Stage::Cancelled);
    }

    void whoseFailoverIsCancelledStaysUntilItHasRunWell()
    {
        Fleet fleet(2);
        fleet.add("web", 1, "MovesOnFailure=3\n");
        fail(fleet, "web");
        FleetTask &task = fleet.tasks[named("web")];
        giveUp(task, fleet.now);
        wait(fleet, 3'600);
        QCOMPARE(fleet.placeOf("web"), 1);
        QCOMPARE(
            failoverText(task, fleet.view.units.value(named("web")).need),
            QStringLiteral("Failed; its failover was cancelled."));
        fleet.start();
        fleet.settle();
        fail(fleet, "web");
        wait(fleet, 10);
        QCOMPARE(fleet.placeOf("web"), 2);
    }

    void whoBelongsToItComesAlongAndWhereNobodyTakesItItWaits()
    {
        Fleet fleet(2);
        fleet.add("web", 1, "MovesOnFailure=5\n");
        fleet.add("sidekick", 1, "MachineOf=web.service\nMovesOnFailure=5\n");
        fleet.view.machines[idOf(2)].cordoned = true;
        fleet.view.units[named("sidekick")].health = Health::Failed;
        FleetTask &cordon = fleet.tasks[idOf(2)];
        cordon.id = idOf(2);
        fail(fleet, "web");
        wait(fleet, 10);
        const FleetTask task = fleet.tasks.value(named("web"));
        QCOMPARE(fleet.placeOf("web"), 1);
        QCOMPARE(task.reason, QStringLiteral("node-2: the node is cordoned"));
        QVERIFY(task.moves.isEmpty()); // that does not count
        cordon.stage = Stage::Cancelled;
        wait(fleet, 10);
        QCOMPARE(fleet.placeOf("web"), 2);
        QCOMPARE(fleet.placeOf("sidekick"), 2);
    }

    void aRebalanceMovesNobodyBackWhereItHasFailed()
    {
        Fleet fleet(2);
        fleet.add("web", 1, "MovesOnFailure=3\n");
        fail(fleet, "web");
        wait(fleet, 10);
        QCOMPARE(fleet.placeOf("web"), 2);
        for (const char *unit : {"x", "y"})
            fleet.add(unit, 2, "MachineID=" + idOf(2).toLatin1() + '\n');
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.tasks.value(named("web")).stage, Stage::Done);
        QVERIFY(rebalancePlan(fleet.view, fleet.tasks).isEmpty()); // three and none
        fleet.rebalance();
        fleet.settle();
        QCOMPARE(fleet.placeOf("web"), 2);
        // The store has forgotten it; or the unit gets another text.
        QCOMPARE(rebalancePlan(fleet.view).size(), 1);
        fleet.view.units[named("web")].hash = QStringLiteral("mended");
        QCOMPARE(rebalancePlan(fleet.view, fleet.tasks).size(), 1);
        // While it does not run, its failover says where it is to be.
        fleet.view.units[named("web")].health = Health::Failed;
        QVERIFY(rebalancePlan(fleet.view, fleet.tasks).isEmpty());
    }

    void theUnitsRowSaysWhatComesNext()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        const QString web = named("web");
        const QString text = QStringLiteral("[X-Fleet]\nMovesOnFailure=3\n");
        const QString hash = unitfile::fleetHash(text.toUtf8());
        state.apply(keys.unit(hash), encodeUnitText(text));
        state.apply(keys.jobObject(web), encodeJob(web, hash));
        state.apply(keys.targetState(web), QByteArray("launched"));
        state.apply(keys.target(web), idOf(1).toLatin1());
        QVERIFY(!state.hasFailures());
        StateDocument document;
        document.activeState = QStringLiteral("failed");
        document.unitHash = hash;
        state.apply(keys.state(web, idOf(1)), encode(document));
        QVERIFY(state.hasFailures());
        FleetTask task;
        task.kind = FleetTask::Kind::Failover;
        task.next = QDateTime::fromMSecsSinceEpoch(1'700'000'000'000, Qt::UTC);
        (void)state.takeChanged();
        state.apply(keys.task(web), encode(task));
        QVERIFY(state.takeChanged().contains(web));
        QVERIFY(state.row(web, {})->reason.startsWith(
            QStringLiteral("Failed; moves to another node at 22:13:20 UTC (move 1 of 3). ")));
        task.reason = QStringLiteral("there is no other node");
        QCOMPARE(
            failoverText(task, {}),
            QStringLiteral("Failed, and cannot move: there is no other node."));
        document.activeState = QStringLiteral("active");
        state.apply(keys.state(web, idOf(1)), encode(document));
        QVERIFY(!state.hasFailures());
    }
};

QD_TEST_MAIN(TestFleetFailover)
#include "tst_fleet_failover.moc"
