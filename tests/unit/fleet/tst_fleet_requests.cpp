// SPDX-License-Identifier: GPL-3.0-or-later
// Run requests, conflicts of global units, lease extensions, and the agent's work at rest.
#include "agent/fleet/engine/run_request.h"
#include "agent/fleet/engine/unit_leases.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_cluster.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

bool launch(FleetNode &node, const QString &unit, const char *fleetOptions = "")
{
    const QString text = kText + QStringLiteral("[X-Fleet]\n") + QLatin1String(fleetOptions);
    return submit(node, unit, text) && apply(node, Verb::Start, unit);
}

bool isUp(const FleetNode &node, const QString &unit)
{
    const Unit row = node.unit(unit);
    return row.current == Unit::Target::Launched && row.activeState == QLatin1String("active") &&
           !row.startResult.isEmpty();
}

} // namespace

class TestFleetRequests : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void onlyChangedUnitsAreQueried()
    {
        Cluster cluster(1, 10);
        FleetNode &one = cluster[1];
        for (int i = 0; i < 30; ++i) {
            const QString unit = QStringLiteral("u%1.service").arg(i);
            QVERIFY(launch(one, unit));
            QTRY_VERIFY(isUp(one, unit));
        }
        QVERIFY(launch(one, kHello));
        QTRY_VERIFY(isUp(one, kHello));
        one.machine.queried.clear();
        const auto renewals = [&cluster] {
            const auto &log = cluster.log.commands();
            return std::count_if(log.begin(), log.end(), [](const store::Command &command) {
                return !command.write.renews.isEmpty();
            });
        };
        for (int round = 1; round <= 2; ++round) {
            cluster.pass(5'000, 10);
            QTRY_COMPARE(renewals(), round);
        }
        QVERIFY(apply(one, Verb::Stop, kHello));
        QTRY_COMPARE(one.unit(kHello).activeState, QStringLiteral("inactive"));
        one.machine.queried.removeAll(kHello);
        QCOMPARE(one.machine.queried, QStringList());
    }

    void aRequestRunsOnceAcrossAnAgentRestart()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        const QString started = QStringLiteral("start ") + kHello;
        QVERIFY(launch(one, kHello));
        QTRY_VERIFY(isUp(one, kHello));
        // Requested while the agent is down.
        one.kill();
        const RunRequest request{QStringLiteral("1"), RunRequest::Action::Restart};
        one.store.put(Keys().request(kHello), encode(request));
        one.start();
        QTRY_COMPARE(one.machine.done.count(started), 2);
        QTRY_VERIFY(isUp(one, kHello));
        one.kill();
        one.start();
        const QString next = QStringLiteral("next.service");
        QVERIFY(launch(one, next));
        QTRY_VERIFY(isUp(one, next));
        QCOMPARE(one.machine.done.count(started), 2);
    }

    void aStopThatIsUndoneAtOnceStillRestartsTheUnit()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        QVERIFY(launch(one, kHello));
        QTRY_VERIFY(isUp(one, kHello));
        const qint32 pid = one.unit(kHello).mainPid;
        one.store.put(Keys().targetState(kHello), "loaded");
        one.store.put(Keys().targetState(kHello), "launched");
        QTRY_VERIFY(isUp(one, kHello) && one.unit(kHello).mainPid != pid);
    }

    void aRestartIsRejectedIfTheNodesAgentIgnoresRequests()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        QVERIFY(submit(one, kHello));
        const QString old = idOf(2);
        StateDocument state;
        state.machineId = old;
        state.activeState = QStringLiteral("active");
        one.store.put(Keys().machineObject(old), encode(MachineDocument{old, {}, {}, {}}));
        one.store.put(Keys().targetState(kHello), "launched");
        one.store.put(Keys().target(kHello), old.toLatin1());
        one.store.put(Keys().state(kHello, old), encode(state));
        QTRY_COMPARE(one.unit(kHello).activeState, QStringLiteral("active"));
        QCOMPARE(apply(one, Verb::Restart, kHello).error().code, code::unsupported);
        QVERIFY(apply(one, Verb::Start, kHello));
    }

    void runRequestsSurviveEncodingAndDamage()
    {
        using Action = RunRequest::Action;
        QRandomGenerator random(16);
        for (int i = 0; i < 1'000; ++i) {
            const RunRequest request{
                QString::number(random.generate64()), Action(random.bounded(1, 4))};
            QByteArray json = encode(request);
            QCOMPARE(readRunRequest(json), request);
            json[random.bounded(json.size())] = char(random.bounded(256));
            const RunRequest damaged = readRunRequest(json);
            QCOMPARE(damaged.id.isEmpty(), damaged.action == Action::None);
        }
        QCOMPARE(readRunRequest(R"({"Version":2,"ID":"1","Action":"stop"})"), RunRequest());
        QCOMPARE(
            readRunRequest(encode(RunRequest{QString(2'000, u'x'), Action::Stop})), RunRequest());
    }

    void ofTwoConflictingGlobalUnitsTheFirstRuns()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        const QString first = QStringLiteral("a.service");
        const QString second = QStringLiteral("b.service");
        QVERIFY(launch(one, second, "Global=true\nConflicts=a*\n"));
        QTRY_VERIFY(one.machine.runs(second));
        QVERIFY(launch(one, first, "Global=true\n"));
        QTRY_VERIFY(one.machine.runs(first) && !one.machine.units.contains(second));
        QVERIFY(destroy(one, first));
        QTRY_VERIFY(one.machine.runs(second));
    }

    void aLeaseIsExtendedOnlyWithinTheKeysRemainingTime()
    {
        UnitLeases leases;
        leases.want(kHello);
        leases.takeDue(0);
        QVERIFY(leases.granted(kHello, 0));
        QCOMPARE(leases.takeDue(5'000), QStringList{kHello});
        for (int ttl = 0; ttl <= 10; ++ttl) {
            const auto end = leases.extension(kHello, ttl, 5'000);
            QCOMPARE(end.has_value(), ttl >= 7);
            QVERIFY(!end || (end->stopMs > 6'000 && end->killMs < 5'000 + (ttl - 2) * 1'000));
        }
        QVERIFY(!leases.extension(kHello, 10, 6'000)); // the unit has had to stop by now
    }

    void theDrainOfAFinishedRebootIsDoneAlthoughAUnitCouldNotMove()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        QVERIFY(launch(one, kHello));
        QTRY_VERIFY(isUp(one, kHello));
        const QString id = one.unit(kHello).machineId;
        const auto drain = [&] { return one.service->state().tasks().value(id); };
        for (const bool hasRebooted : {false, true}) {
            one.service->tasks().drainForReboot(id, 600, [](const auto &) {});
            QTRY_VERIFY(drain().cordonsNode() && !drain().moves.isEmpty());
            QCOMPARE(drain().moves.first().state, UnitMove::State::Blocked);
            one.service->tasks().uncordonAfterReboot(id, hasRebooted, [](const auto &) {});
            QTRY_VERIFY(!drain().cordonsNode());
            QCOMPARE(
                drain().stage, hasRebooted ? FleetTask::Stage::Done : FleetTask::Stage::Cancelled);
        }
    }

    void anUncordonedDrainIsReadInBothStoredForms()
    {
        FleetTask drain;
        drain.kind = FleetTask::Kind::Drain;
        drain.stage = FleetTask::Stage::Done;
        drain.uncordoned = true;
        QCOMPARE(readTask(encode(drain)), drain);
        const auto stored = readTask(
            R"({"id":"a","kind":"Drain","stage":"Cancelled","endedAs":"Done","uncordoned":true})");
        QVERIFY(stored && stored->stage == FleetTask::Stage::Done && !stored->cordonsNode());
    }
};

QD_TEST_MAIN(TestFleetRequests)
#include "tst_fleet_requests.moc"
