// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_cluster.h"

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

/// That of a machine on which nobody has set the clock.
struct HourAhead final : Clock {
    const Clock *right = nullptr;
    qint64 monotonicMs() const override { return right->monotonicMs(); }
    qint64 wallUs() const override { return right->wallUs() + qint64(3'600) * 1'000'000; }
};

/// A job is loaded there; nobody will tell the end of its start.
bool loadsJob(FleetNode &node, const QString &job)
{
    node.machine.startsNothing = QStringList{job};
    const QString text = QStringLiteral("[Service]\nType=oneshot\nExecStart=/bin/true\n"
                                        "[X-Fleet]\nRunOnce=true\n");
    return submit(node, job, text) && apply(node, Verb::Load, job) &&
           qd::test::waitFor([&] { return node.machine.units.contains(job); });
}

} // namespace

/// What an agent, or an engine that leads, finds of the one before it.
class TestFleetSuccessors : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aJobThatEndsUnderTheNextAgentHasEndedWell()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        const QString job = QStringLiteral("import.service");
        QVERIFY(loadsJob(one, job));
        BackendState &state = one.machine.units[job].state;
        state.activeState = QStringLiteral("activating");
        state.invocationId = QStringLiteral("0a");
        state.queued = true; // its start lasts as long as it runs
        QVERIFY(apply(one, Verb::Start, job));
        QTRY_VERIFY(one.machine.done.contains(QStringLiteral("start ") + job));
        state.asserted = true;
        one.kill();
        one.start();
        state.subState = QStringLiteral("start-post");
        QTRY_COMPARE(one.unit(job).subState, state.subState); // by the next agent's word
        one.machine.end(job);
        state.queued = false;
        state.invocationId.clear(); // an engine forgets a run that nobody holds
        one.backend->stir();
        QTRY_VERIFY(one.store.value(Keys().result(job)));
        QVERIFY2(
            one.unit(job).reason.startsWith(QStringLiteral("Completed on node-1")),
            qPrintable(one.unit(job).reason));
    }

    void aJobThatEndsWhileThereIsNoAgentIsNotStartedAgain()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        const QString job = QStringLiteral("import.service");
        QVERIFY(loadsJob(one, job));
        BackendState &state = one.machine.units[job].state;
        state.activeState = QStringLiteral("activating");
        state.invocationId = QStringLiteral("0a");
        state.queued = true;
        QVERIFY(apply(one, Verb::Start, job));
        QTRY_COMPARE(one.unit(job).invocationId, state.invocationId);
        QTRY_COMPARE(one.unit(job).current, Unit::Target::Launched);
        one.kill();
        one.machine.end(job);
        state.queued = false;
        state.invocationId.clear();
        one.endedWell = QStringList{QStringLiteral("0a")};
        one.start();
        QTRY_VERIFY(one.store.value(Keys().result(job)));
        QCOMPARE(one.machine.done.count(QStringLiteral("start ") + job), 1);
    }

    void anAgentThatIsToEndTellsOfItsJobFirst()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        const QString job = QStringLiteral("import.service");
        QVERIFY(loadsJob(one, job));
        BackendState &state = one.machine.units[job].state;
        state.queued = true;
        QVERIFY(!one.service->mustStay());
        QVERIFY(apply(one, Verb::Start, job));
        QTRY_VERIFY(one.machine.done.contains(QStringLiteral("start ") + job));
        one.service->release();
        QVERIFY(one.service->mustStay());
        state.activeState = QStringLiteral("activating");
        state.invocationId = QStringLiteral("0a");
        one.backend->stir();
        QTRY_VERIFY(!one.service->mustStay());
        const ClusterState::Job *const told = one.service->state().job(job);
        QCOMPARE(told->launchedOn, one.id());
        QCOMPARE(told->states.value(one.id()).invocationId, state.invocationId);
    }

    void anAgentThatIsToEndStartsWhatItHasStoppedForANewText()
    {
        Cluster cluster(1);
        FleetNode &one = cluster[1];
        QVERIFY(submit(one, kHello));
        QVERIFY(apply(one, Verb::Start, kHello));
        QTRY_VERIFY(one.machine.runs(kHello));
        one.machine.stopsSlowly = true;
        const QString text = kText + QStringLiteral("Nice=5\n");
        QVERIFY(submit(one, kHello, text, true));
        QTRY_COMPARE(
            one.machine.units.value(kHello).state.activeState, QStringLiteral("deactivating"));
        one.service->release();
        one.machine.finishStops();
        one.backend->stir();
        QTRY_VERIFY(one.machine.runs(kHello));
        QCOMPARE(one.machine.units.value(kHello).text, text.toUtf8());
    }

    void aJobThatIsOrderedAnewWhileThereIsNoAgentRunsAnew()
    {
        Cluster cluster(2);
        FleetNode &one = cluster[1];
        FleetNode &two = cluster[2];
        QTRY_VERIFY(cluster.allThere());
        one.machine.queuesStarts = true;
        const QString job = QStringLiteral("import.service");
        QVERIFY(submit(
            two, job,
            QStringLiteral("[Service]\nType=oneshot\nExecStart=/bin/true\n"
                           "[X-Fleet]\nRunOnce=true\nMachineID=") +
                one.id() + u'\n'));
        QVERIFY(apply(two, Verb::Start, job));
        QTRY_VERIFY(one.machine.units.value(job).state.queued);
        one.machine.finishStarts();
        one.machine.end(job);
        one.backend->stir();
        const ClusterState &known = two.service->state();
        QTRY_VERIFY(known.resultOf(job) != nullptr);
        QTRY_COMPARE(known.job(job)->launchedOn, one.id());
        one.kill();
        QVERIFY(apply(two, Verb::Stop, job));
        QVERIFY(apply(two, Verb::Start, job));
        BackendState &state = one.machine.units[job].state;
        one.endedWell = QStringList{std::exchange(state.invocationId, {})}; // the first run
        one.start();
        QTRY_VERIFY(one.machine.units.value(job).state.queued);
    }

    void aClockThatIsWrongEndsNoRollout()
    {
        HourAhead wrong;
        Cluster cluster(1);
        wrong.right = &cluster.clock;
        FleetNode &one = cluster[1];
        QTRY_VERIFY(one.service->state().lease().has_value());
        cluster.nodes.push_back(std::make_unique<FleetNode>(2, cluster.log, wrong, kTtl));
        FleetNode &two = cluster[2];
        two.start();
        QTRY_VERIFY(cluster.allThere());
        const QString model = QStringLiteral("web@.service");
        const QString unit = QStringLiteral("web@1.service");
        const QString text = kText + QStringLiteral("[X-Fleet]\nMachineID=") + two.id() + u'\n';
        QVERIFY(submit(one, model, text));
        QVERIFY(apply(one, Verb::Start, unit));
        QTRY_COMPARE(cluster.running(unit), QList<int>{2});

        const QString next = QString(text).replace(QStringLiteral("100"), QStringLiteral("200"));
        QVERIFY(submit(one, model, next));
        two.machine.queuesStarts = true;
        FleetTask task;
        task.id = model;
        task.kind = FleetTask::Kind::Rollout;
        task.hash = unitfile::fleetHash(next.toUtf8());
        one.service->tasks().begin(task, 0, [](const Result<FleetTask> &) {});
        QTRY_VERIFY(two.machine.units.value(unit).state.queued);
        one.kill();
        cluster.pass(10'000); // the lease runs out
        QTRY_COMPARE(two.service->state().lease().value_or(LeaseDocument{}).machineId, two.id());
        two.machine.finishStarts();
        two.backend->stir();
        const auto stage = [&] { return two.service->state().tasks().value(model).stage; };
        QTRY_VERIFY(stage() != FleetTask::Stage::Running);
        QCOMPARE(stage(), FleetTask::Stage::Done);
        QCOMPARE(two.machine.units.value(unit).text, next.toUtf8());
    }
};

QD_TEST_MAIN(TestFleetSuccessors)
#include "tst_fleet_successors.moc"
