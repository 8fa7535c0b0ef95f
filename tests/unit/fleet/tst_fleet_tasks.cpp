// SPDX-License-Identifier: GPL-3.0-or-later
// What an operator asks of the machines that run units, as the engine decides on it.
#include "agent/fleet/engine/tasks/forecast.h"
#include "agent/fleet/engine/tasks/rebalance_plan.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/tasked_fleet.h"

using namespace qd;
using namespace qd::test;

class TestFleetTasks : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aCordonedMachineKeepsWhatItHasAndGetsNoMore()
    {
        Fleet fleet(2);
        fleet.add("db", 1);
        fleet.view.machines[idOf(1)].cordoned = true;
        fleet.add("busy1", 2);
        fleet.add("busy2", 2);
        fleet.add("new", 0);
        fleet.add("sidekick", 0, "MachineOf=db.service\n");
        const EngineRound round = reconcile(fleet.view);
        fleet.carryOut(round);
        QCOMPARE(fleet.placeOf("db"), 1);
        QCOMPARE(fleet.placeOf("new"), 2); // although it is the busier one
        QCOMPARE(fleet.placeOf("sidekick"), 0);
        QCOMPARE(
            round.reasons.value(named("sidekick")),
            QStringLiteral(
                "Unschedulable: no agents able to run job (node-1: the node is cordoned; node-2: "
                "required peer Unit(db.service) is not scheduled locally)."));
        fleet.view.machines[idOf(1)].cordoned = false;
        fleet.carryOut(reconcile(fleet.view));
        QCOMPARE(fleet.placeOf("sidekick"), 1);
    }

    void aCordonStandsInTheStore()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        state.apply(keys.machineObject(idOf(1)), encode(MachineDocument{idOf(1), {}, {}, {}}));
        FleetTask task;
        task.id = idOf(1);
        task.since = QDateTime::fromMSecsSinceEpoch(1'700'000'000'123, Qt::UTC);
        QCOMPARE(*readTask(encode(task)), task);
        QVERIFY(state.apply(keys.task(task.id), encode(task))); // the engine has to look again
        QVERIFY(state.view({}).machines.value(idOf(1)).cordoned);
        QCOMPARE(state.cordonOf(idOf(1)), Node::Cordon::Cordoned);
        task.stage = FleetTask::Stage::Cancelled;
        state.apply(keys.task(task.id), encode(task));
        QVERIFY(!state.view({}).machines.value(idOf(1)).cordoned);
        // With etcdctl a person need not write all of it.
        state.apply(keys.task(idOf(1)), QByteArray("{}"));
        QCOMPARE(state.cordonOf(idOf(1)), Node::Cordon::Cordoned);
        state.apply(keys.task(idOf(1)), std::nullopt);
        QCOMPARE(state.cordonOf(idOf(1)), Node::Cordon::None);
    }

    void aUnitIsWellWhereItRunsAndNobodyElseHasIt()
    {
        ClusterState state;
        const Keys &keys = state.keys();
        const QString web = named("web");
        const QString text = QStringLiteral("[Service]\nExecStart=/bin/true\n");
        const QString hash = unitfile::fleetHash(text.toUtf8());
        state.apply(keys.unit(hash), encodeUnitText(text));
        state.apply(keys.jobObject(web), encodeJob(web, hash));
        state.apply(keys.targetState(web), QByteArray("launched"));
        state.apply(keys.target(web), idOf(2).toLatin1());
        const auto health = [&] { return state.view({}).units.value(web).health; };
        QString told = hash;
        const auto tell = [&](int machine, const char *active, const StartOutcome &start = {}) {
            StateDocument document;
            document.activeState = QString::fromLatin1(active);
            document.unitHash = told;
            document.invocationId = QStringLiteral("run");
            document.start = start;
            state.apply(keys.state(web, idOf(machine)), encode(document));
        };
        QCOMPARE(health(), Health::Pending);
        tell(1, "deactivating"); // it has been there until now
        tell(2, "active");
        state.apply(keys.heartbeat(web), idOf(2).toLatin1());
        QCOMPARE(health(), Health::Pending);
        state.apply(keys.state(web, idOf(1)), std::nullopt);
        QCOMPARE(health(), Health::Well);
        QCOMPARE(state.plannedUnit(web)->invocationId, QStringLiteral("run"));
        told = QStringLiteral("another"); // it runs with the text of before still
        tell(2, "active");
        QCOMPARE(health(), Health::Pending);
        told = hash;
        tell(2, "activating");
        QCOMPARE(health(), Health::Pending);
        tell(2, "failed");
        QCOMPARE(health(), Health::Failed);
        tell(2, "inactive", {QStringLiteral("done"), {}, 1}); // it has run to its end
        QCOMPARE(health(), Health::Well);
        QCOMPARE(state.plannedUnit(web)->invocationId, QString());
        tell(2, "inactive", {QStringLiteral("refused"), QStringLiteral("It lacks a file."), 1});
        QCOMPARE(health(), Health::Failed);
        state.apply(keys.targetState(web), QByteArray("loaded"));
        state.apply(keys.heartbeat(web), std::nullopt);
        QCOMPARE(health(), Health::Well);
    }

    void aDrainedMachineGivesAwayOneOfATemplateAtATime()
    {
        Fleet fleet(3);
        for (const char *unit : {"db", "web@1", "web@2", "web@3"})
            fleet.add(unit, 1);
        fleet.add("log", 0, "Global=true\n");
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.placeOf("db"), 2);
        QCOMPARE(fleet.placeOf("web@1"), 3);
        QCOMPARE(fleet.move("web@1", 1).state, State::Moving);
        QCOMPARE(fleet.placeOf("web@2"), 1);
        QCOMPARE(
            fleet.move("web@2", 1).reason, QStringLiteral("waiting for web@1.service to start"));
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.move("web@1", 1).state, State::Moved);
        QCOMPARE(fleet.placeOf("web@2"), 2);
        QCOMPARE(fleet.placeOf("web@3"), 1);
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@3"), 3);
        QCOMPARE(fleet.stage(1), Stage::Running); // the last one does not run yet
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::Done);
        QCOMPARE(fleet.tasks.value(idOf(1)).ended, fleet.now);
        QCOMPARE(fleet.tasks.value(idOf(1)).moves.size(), 4);
        // It takes nothing until somebody lifts the cordon.
        fleet.add("new", 0);
        fleet.settle();
        QCOMPARE(fleet.placeOf("new"), 2);
    }

    void severalMayLeaveAtOnceAndAllDrainsCountTogether()
    {
        Fleet fleet(4);
        for (const char *unit : {"web@1", "web@2", "web@3"})
            fleet.add(unit, 1);
        fleet.add("web@4", 2);
        fleet.drain(1, 2);
        fleet.drain(2, 2);
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@1"), 3); // not to the one that is drained, too
        QCOMPARE(fleet.placeOf("web@2"), 4);
        QCOMPARE(fleet.placeOf("web@3"), 1);
        QCOMPARE(fleet.placeOf("web@4"), 2);
        fleet.start();
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::Done);
        QCOMPARE(fleet.stage(2), Stage::Done);
    }

    void whatFitsNowhereStaysAndIsNamedUntilTheDeadline()
    {
        Fleet fleet(3);
        fleet.giveDisk(1);
        fleet.add("cache", 1, "MachineMetadata=disk=ssd\n");
        fleet.add("web", 1);
        fleet.drain(1).deadline = fleet.now.addSecs(600);
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.placeOf("web"), 2);
        QCOMPARE(fleet.placeOf("cache"), 1);
        QCOMPARE(fleet.move("cache", 1).state, State::Blocked);
        QCOMPARE(
            fleet.move("cache", 1).reason,
            QStringLiteral("node-2: local Machine metadata insufficient (needs disk=ssd); "
                           "node-3: local Machine metadata insufficient (needs disk=ssd)"));
        QCOMPARE(fleet.stage(1), Stage::Running);
        fleet.now = fleet.now.addSecs(600);
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::DeadlinePassed);
        QCOMPARE(fleet.placeOf("cache"), 1); // it runs on
    }

    void whoBelongsTogetherLeavesTogether()
    {
        Fleet fleet(3);
        fleet.giveDisk(1);
        fleet.giveDisk(3);
        fleet.add("busy", 3);
        fleet.add("web@1", 1);
        fleet.add("sidekick@1", 1, "MachineOf=web@%i.service\nMachineMetadata=disk=ssd\n");
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@1"), 3); // although the second has less to do
        QCOMPARE(fleet.placeOf("sidekick@1"), 3);
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::Done);
        // The one that takes both is gone: neither leaves its place for half a life.
        fleet.add("web@2", 2);
        fleet.add("sidekick@2", 2, "MachineOf=web@%i.service\nMachineMetadata=disk=ssd\n");
        fleet.giveDisk(2);
        fleet.view.machines[idOf(3)].metadata.clear();
        fleet.view.units.remove(named("sidekick@1"));
        fleet.drain(2);
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@2"), 2);
        QCOMPARE(
            fleet.move("web@2", 2).reason,
            QStringLiteral("node-1: the node is cordoned; node-3: sidekick@2.service must move "
                           "with it: local Machine metadata insufficient (needs disk=ssd)"));
    }

    void aUnitThatFailsElsewhereHoldsTheOthersOfItsTemplateBack()
    {
        Fleet fleet(2);
        fleet.add("web@1", 1);
        fleet.add("web@2", 1);
        fleet.add("ill", 1);
        fleet.view.units[named("ill")].health = Health::Failed; // nobody waits for it
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.move("ill", 1).state, State::Moved);
        fleet.view.units[named("web@1")].health = Health::Failed;
        fleet.settle();
        QCOMPARE(fleet.move("web@1", 1).state, State::Failed);
        QCOMPARE(fleet.placeOf("web@2"), 1);
        QCOMPARE(fleet.stage(1), Stage::Running);
        fleet.start(); // somebody has mended it
        fleet.settle();
        QCOMPARE(fleet.move("web@1", 1).state, State::Moved);
        QCOMPARE(fleet.placeOf("web@2"), 2);
    }

    void aDrainSaysThatACrashLoopingUnitWasNotRunning()
    {
        Fleet fleet(2);
        fleet.add("looping", 1);
        fleet.view.units[named("looping")].health = Health::Pending;
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.move("looping", 1).state, State::Moved);
        QCOMPARE(fleet.move("looping", 1).reason, "it was not running before the move");
    }

    void aMachineIsLostWhileItIsDrained()
    {
        Fleet fleet(3);
        for (const char *unit : {"web@1", "web@2", "web@3"})
            fleet.add(unit, 1);
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@3"), 1);
        const Machine lost = fleet.view.machines.take(idOf(1));
        fleet.settle();
        for (const char *unit : {"web@1", "web@2", "web@3"})
            QVERIFY(fleet.placeOf(unit) > 1); // nobody waits for a turn any more
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::Done);
        // It comes back, and is cordoned still.
        fleet.view.machines.insert(idOf(1), lost);
        fleet.add("new", 0);
        fleet.settle();
        QVERIFY(fleet.placeOf("new") > 1);
    }

    void aDrainIsCancelled()
    {
        Fleet fleet(2);
        fleet.add("web@1", 1);
        fleet.add("web@2", 1);
        fleet.drain(1);
        fleet.settle();
        fleet.tasks[idOf(1)].stage = Stage::Cancelled;
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.placeOf("web@1"), 2); // what has left does not come back
        QCOMPARE(fleet.placeOf("web@2"), 1);
        fleet.add("new", 0);
        fleet.settle();
        QCOMPARE(fleet.placeOf("new"), 1);
    }

    void theFewestMovesEvenTheLoad()
    {
        Fleet fleet(3);
        for (const char *unit : {"a", "b", "c", "d", "e", "f"})
            fleet.add(unit, 1);
        fleet.add("g", 2);
        fleet.view.units[named("e")].desired = Unit::Target::Loaded; // it costs the least
        const QList<UnitMove> plan = rebalancePlan(fleet.view);
        QCOMPARE(plan.size(), 3); // 6, 1, 0 becomes 3, 2, 2
        QCOMPARE(
            plan.first(), (UnitMove{
                              named("e"), idOf(1), idOf(3), State::Waiting,
                              QStringLiteral("node-1 has 6 units, node-3 has 0")}));
        fleet.rebalance();
        fleet.settle();
        QCOMPARE(fleet.loads(), (QList<int>{5, 1, 1})); // one after the other
        for (int i = 0; i < 4; ++i) {
            fleet.start();
            fleet.settle();
        }
        QCOMPARE(fleet.loads(), (QList<int>{3, 2, 2}));
        const FleetTask task = fleet.tasks.value(kRebalance);
        QCOMPARE(task.stage, Stage::Done);
        QCOMPARE(task.moves.size(), 3);
        for (int i = 0; i < 3; ++i)
            QCOMPARE(task.moves[i].unit, plan[i].unit);
        QVERIFY(rebalancePlan(fleet.view).isEmpty());
    }

    void aRebalanceMovesOnlyWhatMayMove()
    {
        Fleet fleet(3);
        fleet.add("pinned", 1, "MachineID=" + idOf(1).toLatin1() + '\n');
        fleet.add("web", 1);
        fleet.add("sidekick", 1, "MachineOf=web.service\n");
        fleet.add("log", 0, "Global=true\n");
        fleet.view.machines[idOf(3)].cordoned = true;
        // Both that belong together would have to go: then the others were the busier ones.
        fleet.add("x", 2);
        QCOMPARE(fleet.loads(), (QList<int>{4, 2, 1}));
        QVERIFY(rebalancePlan(fleet.view).isEmpty());
        fleet.view.units.remove(named("x"));
        const QList<UnitMove> plan = rebalancePlan(fleet.view);
        QCOMPARE(plan.size(), 2);
        QCOMPARE(plan[0].unit, named("sidekick"));
        QCOMPARE(plan[1].unit, named("web"));
        QCOMPARE(plan[1].to, idOf(2));
    }

    void aRebalanceLeavesUnitsWithStateAlone()
    {
        Fleet fleet(2);
        for (const char *unit : {"a", "b", "c"})
            fleet.add(unit, 1, "[Service]\nStateDirectory=%p:link\n");
        QCOMPARE(fleet.view.units[named("a")].need.stateDirectories, QStringList{"a"});
        QVERIFY(rebalancePlan(fleet.view).isEmpty());
        fleet.add("d", 1, "[Service]\nStateDirectory=d\nStateDirectory=\n");
        QCOMPARE(rebalancePlan(fleet.view).value(0).unit, named("d"));
    }

    void aRebalanceHeedsWeightsAndLeavesWhatWasPacked()
    {
        Fleet fleet(2);
        fleet.add("heavy", 1, "Weight=4\n");
        for (const char *unit : {"a", "b", "c", "d"})
            fleet.add(unit, 2);
        QVERIFY(rebalancePlan(fleet.view).isEmpty()); // four on either side
        fleet.add("e", 1, "Memory=1G\n");
        fleet.add("f", 1, "Memory=1G\n");
        for (Machine &machine : fleet.view.machines)
            machine.capacity = {qint64(8) << 30, 4'000};
        const QList<UnitMove> plan = rebalancePlan(fleet.view);
        QCOMPARE(plan.size(), 1);
        QCOMPARE(plan.first().unit, named("e"));
        fleet.view.policy = Policy::Pack;
        QVERIFY(rebalancePlan(fleet.view).isEmpty());
    }

    void aRebalanceStopsAtAUnitThatDoesNotRun()
    {
        Fleet fleet(2);
        for (const char *unit : {"a", "b", "c", "d"})
            fleet.add(unit, 1);
        fleet.rebalance();
        fleet.settle();
        QCOMPARE(fleet.placeOf("a"), 2);
        fleet.view.units[named("a")].health = Health::Failed;
        fleet.settle();
        QCOMPARE(fleet.tasks.value(kRebalance).stage, Stage::Stopped);
        QCOMPARE(fleet.loads(), (QList<int>{3, 1}));
        // Nor does it wait for ever.
        fleet.rebalance() = {};
        fleet.rebalance();
        fleet.settle();
        QCOMPARE(fleet.loads(), (QList<int>{2, 2}));
        fleet.now = fleet.now.addSecs(3'600);
        fleet.settle();
        QCOMPARE(fleet.tasks.value(kRebalance).stage, Stage::DeadlinePassed);
    }

    void aRebalanceBeginsByItselfWhenThePolicySaysSo()
    {
        Fleet fleet(2);
        for (const char *unit : {"a", "b", "c", "d"})
            fleet.add(unit, 1);
        const auto due = [&fleet] { return dueRebalance(fleet.tasks, fleet.view, fleet.now); };
        QVERIFY(!due());
        fleet.view.rebalance = readRebalancePolicy("{\"Threshold\":5,\"Pause\":30}");
        QVERIFY(!due()); // four and none
        fleet.view.rebalance.threshold = 4;
        FleetTask &drain = fleet.drain(2);
        QVERIFY(!due());
        drain.stage = Stage::Cancelled;
        const auto task = due();
        QVERIFY(task);
        QCOMPARE(task->reason, QStringLiteral("node-1 has a load of 4, node-2 has 0"));
        fleet.tasks.insert(kRebalance, *task);
        fleet.settle();
        fleet.start();
        fleet.settle();
        QCOMPARE(fleet.loads(), (QList<int>{3, 1})); // the pause
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(fleet.loads(), (QList<int>{2, 2}));
        fleet.start();
        fleet.settle();
        fleet.now = fleet.now.addSecs(30);
        fleet.settle();
        QCOMPARE(fleet.tasks.value(kRebalance).stage, Stage::Done);
        QVERIFY(!due());
        // Somebody has ended one: it does not begin again at once.
        for (const char *unit : {"e", "f", "g", "h"})
            fleet.add(unit, 1);
        QVERIFY(due());
        fleet.tasks[kRebalance].stage = Stage::Cancelled;
        QVERIFY(!due());
    }

    void aJobThatHasEndedWellAsksForNothingMore()
    {
        Fleet fleet(2);
        fleet.add("job", 1, "Memory=1G\n");
        const auto readOf = [](const QByteArray &service) {
            const QByteArray text = "[Service]\n" + service + "[X-Fleet]\nRunOnce=true\n";
            QList<unitfile::Problem> problems;
            const Requirements need =
                readRequirements(named("job"), unitfile::parse(text), &problems);
            return std::pair(need.runOnce, problems.size());
        };
        QCOMPARE(readOf("Type=oneshot\n"), std::pair(true, qsizetype(0)));
        QCOMPARE(readOf("Type=simple\n"), std::pair(false, qsizetype(1)));
        // Its machine is drained: it does not go elsewhere, and nobody waits for it.
        fleet.view.units[named("job")].need = {};
        fleet.view.units[named("job")].need.isOver = true;
        fleet.drain(1);
        fleet.settle();
        QCOMPARE(fleet.stage(1), Stage::Done);
        QCOMPARE(fleet.placeOf("job"), 1);
        fleet.view.machines.remove(idOf(1));
        fleet.settle();
        QCOMPARE(fleet.placeOf("job"), 0);
    }

    void aJobThatIsOverGetsItsNewTextWhenItIsToRunAgain()
    {
        const QString job = named("job");
        const QMap<QString, FoundUnit> found{{job, {QStringLiteral("old"), true}}};
        WantedUnit wanted{QStringLiteral("new"), Unit::Target::Launched, true};
        QVERIFY(agentTasks({{job, wanted}}, found, false).isEmpty());
        wanted.isOver = false;
        QCOMPARE(
            agentTasks({{job, wanted}}, found, false),
            (QList<AgentTask>{{AgentTask::Unload, job, {}}}));
    }

    void aRolloutMindsNoLostMachineOfAJobThatIsOver()
    {
        Fleet fleet(2);
        for (const char *unit : {"job@1", "job@2"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].need.isOver = true;
        }
        fleet.rollout(named("job@"), "new");
        fleet.settle();
        QCOMPARE(fleet.having("new"), QStringList{named("job@1")});
        fleet.view.machines.remove(idOf(1));
        fleet.settle();
        QCOMPARE(fleet.placeOf("job@1"), 0);
        fleet.view.units[named("job@1")].health = Health::Well; // as it is with all that are over
        fleet.settle();
        QCOMPARE(fleet.having("new").size(), 2);
        QCOMPARE(fleet.tasks.value(named("job@")).stage, Stage::Done);
    }

    void whoIsBoundToAJobThatIsOverOutlivesItsMachine()
    {
        Fleet fleet(2);
        fleet.add("job", 1);
        fleet.view.units[named("job")].need.isOver = true;
        fleet.add("reader", 1, "MachineOf=job.service\n");
        fleet.view.machines.remove(idOf(1));
        fleet.settle();
        QCOMPARE(fleet.placeOf("reader"), 2);
        QCOMPARE(fleet.placeOf("job"), 2); // known there, and not started
    }

    void whoIsBoundToAJobThatIsOverGoesOnlyWhereTheJobMay()
    {
        const QString job = named("job");
        const QByteArray text = "[Service]\nType=oneshot\n[X-Fleet]\nRunOnce=true\nMemory=1G\n";
        const QByteArrayList rules{"MachineMetadata=disk=ssd", "MachineID=" + idOf(3).toLatin1()};
        for (const QByteArray &rule : rules) {
            ClusterState state;
            const Keys &keys = state.keys();
            StateDocument result;
            result.unitHash = unitfile::fleetHash(text + rule);
            state.apply(keys.unit(result.unitHash), encodeUnitText(QString::fromUtf8(text + rule)));
            state.apply(keys.jobObject(job), encodeJob(job, result.unitHash));
            state.apply(keys.targetState(job), QByteArray("launched"));
            state.apply(keys.result(job), encode(result));
            Fleet fleet(3); // none of them has memory to give
            fleet.giveDisk(3);
            fleet.view.units.insert(job, *state.plannedUnit(job));
            fleet.add("reader", 0, "MachineOf=job.service\n");
            fleet.settle();
            QCOMPARE(fleet.placeOf("reader"), 3);
            fleet.drain(3);
            fleet.settle();
            QCOMPARE(fleet.move("reader", 3).state, State::Blocked);
        }
    }

    void aRebalanceLeavesAJobThatRunsAndWhoIsBoundToIt()
    {
        Fleet fleet(2);
        fleet.add("job", 1);
        fleet.add("reader", 1, "MachineOf=job.service\n");
        for (const char *unit : {"x", "y"})
            fleet.add(unit, 1, "MachineID=" + idOf(1).toLatin1() + '\n');
        Requirements &job = fleet.view.units[named("job")].need;
        job.runOnce = true;
        QVERIFY(rebalancePlan(fleet.view).isEmpty());
        job.isOver = true;
        QCOMPARE(rebalancePlan(fleet.view).size(), 2);
    }

    void aMachineThatLeavesTheClusterTakesItsCordonWithIt()
    {
        Fleet fleet(2);
        fleet.drain(2);
        fleet.settle();
        QCOMPARE(fleet.stage(2), Stage::Done);
        fleet.view.machines.remove(idOf(2));
        fleet.settle();
        QCOMPARE(fleet.stage(2), Stage::Done); // lost only
        fleet.view.names.remove(idOf(2));
        fleet.settle();
        QCOMPARE(fleet.stage(2), Stage::Cancelled);
    }

    void whatATaskWouldDoIsKnownBefore()
    {
        Fleet fleet(3);
        fleet.add("web@1", 1);
        fleet.add("web@2", 1);
        fleet.add("pinned", 1, "MachineID=" + idOf(1).toLatin1() + '\n');
        fleet.add("everywhere", 0, "Global=true\n");
        fleet.add("busy", 2);
        const QList<UnitMove> moves = forecast(fleet.drain(1), fleet.view);
        QCOMPARE(moves.size(), 3);
        QCOMPARE(moves[0].unit, named("pinned"));
        QCOMPARE(moves[0].state, State::Blocked);
        QVERIFY(!moves[0].reason.isEmpty());
        // Both of one template at once: that they go one by one changes nothing of where to.
        QCOMPARE(moves[1].state, State::Waiting);
        QCOMPARE(moves[1].to, idOf(3));
        QCOMPARE(moves[2].to, idOf(2));
        QCOMPARE(fleet.placeOf("web@1"), 1);

        FleetTask rollout;
        rollout.id = named("web@");
        rollout.kind = FleetTask::Kind::Rollout;
        rollout.hash = QStringLiteral("another");
        fleet.add("ill", 2, "MovesOnFailure=1\n"); // which the engine minds in the same round
        fleet.view.units[named("ill")].health = Health::Failed;
        const QList<UnitMove> instances = forecast(rollout, fleet.view);
        QCOMPARE(instances.size(), 2);
        QCOMPARE(instances[0].state, State::Waiting);
        QCOMPARE(instances[0].to, idOf(1));
        rollout.hash.clear(); // they have it
        QVERIFY(forecast(rollout, fleet.view).isEmpty());

        rollout.id = named("everywhere");
        QVERIFY(forecast(rollout, fleet.view).isEmpty());
        rollout.hash = QStringLiteral("another");
        const QList<UnitMove> copies = forecast(rollout, fleet.view);
        QCOMPARE(copies.size(), 3); // one on each machine
        QCOMPARE(copies[0].state, State::Waiting);
        QCOMPARE(copies[2].to, idOf(3));
    }
};

QD_TEST_MAIN(TestFleetTasks)
#include "tst_fleet_tasks.moc"
