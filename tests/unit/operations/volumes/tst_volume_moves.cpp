// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "agent/operations/volumes/engine/move_plan.h"
#include "shared/base/random.h"
#include "tests/unit/operations/volumes/volume_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::volumes;
using kinds::VolumePlace;
using test::kNodes;
using test::kVolumes;
using test::looseJson;

namespace {

struct Cluster : test::VolumeCluster {
    /// The target that a drain of "a" chooses, or why it has none.
    QString verdict(const TransferLog &log = {}, qint64 nowMs = 0) const
    {
        const MovePlan plan = planMoves(state, {{{"a", Drain()}}, log, nowMs, "id"});
        const VolumePlace place = plan.writes.value(0).place;
        return place.move ? place.move->target.node : place.note;
    }
};

/// Two leaders carry out plans one action at a time, so each acts on outdated ones. A directory's
/// content is the number of the last record in it.
class Simulation {
public:
    explicit Simulation(quint64 seed)
        : m_random(seed)
    {
    }

    QString violation;
    int switches = 0;

    void run()
    {
        for (int i = 0; i < 400; ++i) {
            if (m_random.below(14) == 0)
                disturb();
            lead(m_leaders[m_random.below(4) == 0], true);
            runPod();
        }
        for (const QString &node : kNodes)
            m_cluster.setReady(Cluster::nodeKey(node), "True");
        m_drains.clear();
        settle();
        const QString source = m_cluster.place("data").current.node;
        m_drains.insert(source, {});
        settle();
        const ObjectPtr pod = m_cluster.pod("db");
        if (!pod || pod->nodeName.isEmpty() || pod->nodeName == source)
            violation += "the last drain has not moved the pod; ";
    }

private:
    struct Leader {
        TransferLog log;
        MovePlan plan;
    };

    void settle()
    {
        Leader leader;
        for (int i = 0; i < 35; ++i) {
            lead(leader, false);
            runPod();
        }
        if (m_cluster.place("data").current != m_cluster.place("wal").current)
            violation += "the volumes are apart; ";
    }

    void disturb()
    {
        switch (m_random.below(7)) {
        case 0:
            m_leaders[m_random.below(2)] = {};
            break;
        case 1:
            m_cluster.setReady(Cluster::nodeKey(kNodes[m_random.below(3)]), "Unknown");
            break;
        case 2:
            m_drains.clear();
            break;
        default:
            for (const QString &node : kNodes)
                m_cluster.setReady(Cluster::nodeKey(node), "True");
            m_drains = {{m_cluster.place("data").current.node, Drain()}};
        }
    }

    void lead(Leader &leader, bool mayFail)
    {
        MovePlan &plan = leader.plan;
        m_nowMs += 2'000;
        if (!plan.writes.isEmpty()) {
            const PlaceWrite write = plan.writes.takeFirst();
            if (m_cluster.apply(write))
                switches += write.place.current != VolumePlace::of(write.volume->json).current;
            else
                plan = {};
        } else if (!std::exchange(plan.evictions, {}).empty()) {
            if (m_cluster.pod("db"))
                m_cluster.set(Cluster::podKey("db"), "metadata.deletionTimestamp", formatTime(0));
        } else if (!plan.transfers.isEmpty()) {
            const Transfer transfer = plan.transfers.takeFirst();
            leader.log.record(transfer, copy(transfer, mayFail), m_nowMs);
        } else {
            plan = planMoves(
                m_cluster.state, {m_drains, leader.log, m_nowMs, QString::number(m_nowMs)});
            leader.log.keepOnly(plan.pending);
        }
    }

    Result<void> copy(const Transfer &transfer, bool mayFail)
    {
        const VolumePlace place = m_cluster.place(transfer.volume);
        if (!place.move || place.move->target != transfer.target ||
            (mayFail && m_random.below(12) == 0))
            return fail(code::io, "failed");
        if (transfer.isLast && !m_disks.contains(transfer.volume + transfer.target.id))
            m_disks.insert(
                transfer.volume + transfer.target.id,
                m_disks.value(transfer.volume + place.current.id));
        return {};
    }

    /// The controller, the scheduler and the kubelet. The pod writes until it is gone.
    void runPod()
    {
        const ObjectPtr pod = m_cluster.pod("db");
        if (!pod)
            return m_cluster.addUser("db");
        if (pod->nodeName.isEmpty()) {
            m_cluster.queue->wake({.mayFit = true});
            m_cluster.schedule();
        }
        for (const QString &name : kVolumes) {
            const VolumePlace place = m_cluster.place(name);
            for (const kinds::OldCopy &old : place.old)
                m_disks.remove(name + old.copy.id);
            if (m_disks.value(name + place.current.id, -1) != m_records)
                violation = "a record is lost; ";
            if (pod->nodeName == place.current.node)
                ++m_disks[name + place.current.id];
            else if (!pod->nodeName.isEmpty())
                violation = "the pod runs on an old copy; ";
        }
        m_records += !pod->nodeName.isEmpty();
        if (pod->deleting && m_records % 6 == 0 && reachableNode(m_cluster.state, pod->nodeName))
            m_cluster.remove(pod->key);
        else if (pod->deleting && pod->nodeName.isEmpty())
            m_cluster.remove(pod->key);
    }

    SeededRandom m_random;
    Cluster m_cluster;
    Leader m_leaders[2];
    QMap<QString, Drain> m_drains;
    QHash<QString, int> m_disks{{"data", 0}, {"wal", 0}}; ///< by the volume and the copy's ID
    int m_records = 0;
    qint64 m_nowMs = 0;
};

} // namespace

class TestVolumeMoves : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aRestoreKeepsTheSourceOfAnEarlierMove()
    {
        using Fate = kinds::OldCopy::Fate;
        VolumePlace place;
        place.switchTo({"b", "2", "moved"}, Fate::Redundant);
        QVERIFY(place.old.first().fate == Fate::Redundant);
        place.switchTo({"c", "3", "restored"}, Fate::Outdated);
        QVERIFY(place.old.first().fate == Fate::Outdated);
    }

    void aConversionBeginsOnlyOnANodeThatSupportsIt()
    {
        Cluster cluster;
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.annotations.quarterdeck/replicated",
            "true");
        MoveInput input{.newCopyId = "id"};
        QCOMPARE(planMoves(cluster.state, input).checks, QSet<QString>{"a"});
        QVERIFY(planMoves(cluster.state, input).writes.isEmpty());
        input.checks["a"] = "unknown method";
        const VolumePlace refused = planMoves(cluster.state, input).writes.value(0).place;
        QVERIFY(refused.isBlocked && !refused.replication);
        input.checks["a"].clear();
        QVERIFY(planMoves(cluster.state, input).writes.value(0).place.replication);
    }

    void faultsLoseNothing()
    {
        constexpr int seeds = 40;
        int switches = 0;
        for (int seed = 1; seed <= seeds; ++seed) {
            Simulation simulation(seed);
            simulation.run();
            QVERIFY2(
                simulation.violation.isEmpty(),
                qPrintable(simulation.violation + "seed " + QString::number(seed)));
            switches += simulation.switches;
        }
        QVERIFY(switches > 4 * seeds); // the last drains account for half of that
    }

    void allPodsMustFitTogether()
    {
        Cluster cluster;
        cluster.addUser("one", test::requesting("'cpu': '900m'"));
        cluster.addUser("two", test::requesting("'cpu': '900m'"));
        cluster.addPod("x", "'nodeName': 'b', " + test::requesting("'cpu': '300m'"));
        cluster.addPod("y", "'nodeName': 'c', " + test::requesting("'memory': '3Gi'"));
        QCOMPARE(cluster.verdict(), "c");
        cluster.addPod("z", "'nodeName': 'c', " + test::requesting("'cpu': '300m'"));
        QVERIFY(cluster.verdict().contains("Insufficient cpu"));
    }

    void podsThatCannotBeReplacedBlockAMove()
    {
        Cluster cluster;
        cluster.addUser("bound", "'nodeSelector': {'name': 'a'}");
        QVERIFY(cluster.verdict().contains("fit on no target"));
        cluster.addUser("bare", {}, {});
        QVERIFY(cluster.verdict().contains("bare has no controller"));
    }

    void aBudgetMustCoverAllPods()
    {
        Cluster cluster;
        for (const char *name : {"one", "two"}) {
            cluster.addUser(name);
            cluster.setReady(Cluster::podKey(name), "True");
        }
        cluster.put(
            kinds::kDisruptionBudget,
            looseJson("'metadata': {'namespace': 'default', 'name': 'db'}, 'spec': "
                      "{'minAvailable': 1, 'selector': {'matchLabels': {'app': 'db'}}}"));
        QVERIFY(cluster.verdict().contains("does not let all pods"));
    }

    void anotherTargetIsTriedAfterAPause()
    {
        const Cluster cluster;
        QCOMPARE(cluster.verdict(), "b");
        TransferLog log;
        log.record({"wal", "a", {"b", "b", "old"}}, fail(code::noSpace, "full"), 0);
        QCOMPARE(cluster.verdict(log, 4'999), "the copy to b failed: full");
        QCOMPARE(cluster.verdict(log, 5'000), "c");
    }

    void aRebootAndAPinLeaveVolumesInPlace()
    {
        Cluster cluster;
        cluster.addUser("db");
        const auto evicts = [&cluster](bool movesVolumes) {
            const ObjectPtr node = cluster.state.find(Cluster::nodeKey("a"));
            return nodes::planDrain(cluster.state, *node, 1, false, movesVolumes).at(0).evictsNow;
        };
        QVERIFY(evicts(false));
        QVERIFY(!evicts(true));
        for (const QString &name : kVolumes)
            cluster.set(
                {kinds::kClaim, "default", name}, "metadata.annotations",
                QJsonObject{{"quarterdeck/pinned", "true"}});
        QVERIFY(evicts(true));
        QCOMPARE(cluster.verdict(), "");
    }

    void aPodWithADeletedClaimStopsOnlyByForce()
    {
        Cluster cluster;
        cluster.addUser("db");
        cluster.set(
            {kinds::kClaim, "default", "data"}, "metadata.deletionTimestamp", formatTime(0));
        const ObjectPtr node = cluster.state.find(Cluster::nodeKey("a"));
        for (const bool movesVolumes : {false, true}) {
            const auto step = nodes::planDrain(cluster.state, *node, 1, false, movesVolumes).at(0);
            QVERIFY(!step.evictsNow);
            QCOMPARE(step.move.state, UnitMove::State::Blocked);
        }
        QVERIFY(nodes::planDrain(cluster.state, *node, 1, true, false).at(0).evictsNow);
        QVERIFY(nodes::volumesToDrain(cluster.state, "a") == Objects{cluster.volume("wal")});
        QVERIFY(cluster.verdict().contains("qdctl trash restore default/data"));
    }

    void anUnknownRecordIsHeldAndLeftAlone()
    {
        Cluster cluster;
        for (const QString &name : kVolumes)
            cluster.set(
                cluster.volume(name)->key, "spec.csi.volumeAttributes.moves", "{\"version\":3}");
        QVERIFY(cluster.place("data").isHeld());
        QCOMPARE(cluster.verdict(), "");
        QVERIFY(!kinds::directoryNameOf("data", "/../x").contains(u'/'));
    }
};

QD_TEST_MAIN(TestVolumeMoves)
#include "tst_volume_moves.moc"
