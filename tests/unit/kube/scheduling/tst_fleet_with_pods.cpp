// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_cluster.h"

using namespace qd;
using namespace qd::test;

namespace {
constexpr int kPatientMs = 30'000;
}

class TestFleetWithPods : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void anEngineWithPodsTakesTheLeaseFromAnOlderOne()
    {
        Cluster cluster(2);
        const fleet::ClusterState &state = cluster[1].service->state();
        QTRY_VERIFY_WITH_TIMEOUT(state.lease().has_value(), kPatientMs);
        QCOMPARE(state.lease()->version, 1);
        FleetNode &newer = cluster[state.lease()->machineId == cluster[1].id() ? 2 : 1];
        newer.service->engine().enablePods();
        cluster.clock.advanceMs(3'000); // the old lease is still valid
        const fleet::LeaseDocument expected{newer.id(), 2, true};
        QTRY_VERIFY_WITH_TIMEOUT(state.lease() == expected, kPatientMs);
    }

    void aDrainListsPodsAndWaitsForThem()
    {
        Cluster cluster(1);
        fleet::Service &service = *cluster[1].service;
        const QString id = cluster[1].id();
        UnitMove move{"pod/default/web", id, {}, UnitMove::State::Moving, {}};
        fleet::DrainedPods pods{{move}, false};
        service.engine().setPodSource([&pods](const QString &) { return pods; });
        service.tasks().begin(
            {.id = id, .kind = FleetTask::Kind::Drain}, 0, [](const Result<FleetTask> &) {});
        const auto task = [&] { return service.state().tasks().value(id); };
        QTRY_VERIFY_WITH_TIMEOUT(task().moves == QList{move}, kPatientMs);

        pods.moves.clear();
        move.state = UnitMove::State::Moved;
        service.engine().planSoon();
        QTRY_VERIFY_WITH_TIMEOUT(task().moves == QList{move}, kPatientMs);
        QCOMPARE(task().stage, FleetTask::Stage::Running);
        pods.isFinal = true;
        service.engine().planSoon();
        QTRY_COMPARE_WITH_TIMEOUT(task().stage, FleetTask::Stage::Done, kPatientMs);
    }
};

QD_TEST_MAIN(TestFleetWithPods)
#include "tst_fleet_with_pods.moc"
