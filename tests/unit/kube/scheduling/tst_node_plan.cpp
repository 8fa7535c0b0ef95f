// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/engine/node_plan.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::nodes;
using namespace qd::test;

namespace {

/// One node, "a", and its planner's memory.
struct PlannedNode : ScheduledCluster {
    NodeInput input{.name = "a", .member = Member()};
    FirstSeen firstSeen;
    NodePlan last;

    PlannedNode() { addNode("a"); }

    void addReadyPod(
        const QString &name, const QString &app = {}, const QString &spec = {},
        const QString &ownerKind = "ReplicaSet")
    {
        addPod(name, "'nodeName': 'a'" + spec, app, ownerKind);
        set(podKey(name), "status",
            looseJson("'conditions': [{'type': 'Ready', 'status': 'True'}]"));
    }
    /// Plans until the Node is up to date, and returns the names of the pods to evict.
    QString evictedAt(qint64 ms)
    {
        input.monotonicMs = ms;
        while ((last = planNode(state, input, firstSeen)).editNode) {
            input.member->cordoned = last.cordonInFleet.value_or(input.member->cordoned);
            QJsonObject json = node("a");
            (void)last.editNode(json);
            put(Kind::Node, json);
        }
        QStringList names;
        for (const Eviction &eviction : last.evictions)
            names.append(eviction.pod->key.name);
        return names.join(' ');
    }
};

} // namespace

class TestNodePlan : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void metadataBecomesLabels()
    {
        PlannedNode cluster;
        QJsonObject node = cluster.node("a");
        setEntry(node, "metadata.labels", "mine", "kept");
        applySelfReport(
            node, cluster.reportOf("a", {{"disk", "ssd"}, {"note", "not valid"}}), 1000);
        QCOMPARE(stringAt(node, "metadata.labels.disk"), "ssd");
        QVERIFY(valueAt(node, "metadata.labels.note").isUndefined());
        applySelfReport(node, cluster.reportOf("a"), 2000);
        setEntry(node, "metadata.labels", "mine", QJsonValue::Undefined);
        QCOMPARE(node, cluster.node("a"));

        QCOMPARE(scheduling::machineIdOf(node), "a");
        setAt(node, "metadata.name", "copy");
        QCOMPARE(scheduling::machineIdOf(node), "");
    }

    void aLostNodeLosesItsPodsInTime()
    {
        PlannedNode cluster;
        const QString tolerates = ", 'tolerations': [{'operator': 'Exists'%1}]";
        cluster.addReadyPod("plain", "web");
        cluster.addReadyPod("bare");
        cluster.addReadyPod("job", "batch", {}, "Job");
        cluster.addReadyPod("minute", {}, tolerates.arg(", 'tolerationSeconds': 60"));
        cluster.addReadyPod("stays", {}, tolerates.arg(""));
        QCOMPARE(apiSubsets(cluster.state).size(), 1);
        cluster.input.member->presence = Member::Presence::Lost;
        QCOMPARE(cluster.evictedAt(0), "");
        QCOMPARE(cluster.last.notReady.size(), size_t(5));
        QCOMPARE(cluster.last.wakeAtMs.value_or(0), kUnreachableToleranceMs);
        QVERIFY(isUnreachable(cluster.node("a")));
        QVERIFY(apiSubsets(cluster.state).isEmpty());
        QCOMPARE(cluster.evictedAt(kUnreachableToleranceMs - 1), "");
        QCOMPARE(cluster.evictedAt(kUnreachableToleranceMs), "plain");
        QCOMPARE(cluster.evictedAt(60'000), "minute plain");
        QCOMPARE(cluster.evictedAt(299'999), "minute plain");
        QCOMPARE(cluster.evictedAt(300'000), "bare job minute plain");

        cluster.input.holdsEvictions = true;
        QCOMPARE(cluster.evictedAt(310'000), "");
        cluster.input.holdsEvictions = false;
        cluster.input.member->presence = Member::Presence::Present; // the taint is still there
        QCOMPARE(cluster.evictedAt(320'000), "");
        QVERIFY(!cluster.last.watchesPods);
    }

    void aUsersNodeIsNotEditedButItsTaintsApply()
    {
        PlannedNode cluster;
        cluster.input.member.reset();
        cluster.addReadyPod("p");
        cluster.set(
            cluster.nodeKey("a"), "spec",
            looseJson("'unschedulable': true, 'taints': [{'key': 'k', 'effect': 'NoExecute'}]"));
        const QJsonObject before = cluster.node("a");
        QCOMPARE(cluster.evictedAt(0), "p");
        QCOMPARE(cluster.node("a"), before);
    }

    void podsGoWithTheirNode()
    {
        PlannedNode cluster;
        cluster.addReadyPod("p");
        cluster.input.member->presence = Member::Presence::Removed;
        QCOMPARE(cluster.evictedAt(0), "p");
        QVERIFY(cluster.last.removeNode && cluster.last.evictions[0].force);

        cluster.remove(cluster.nodeKey("a")); // a member would register again
        QCOMPARE(cluster.evictedAt(0), "");
        QCOMPARE(cluster.evictedAt(kMissingNodeToleranceMs), "p");
        cluster.set(cluster.podKey("p"), "metadata.deletionGracePeriodSeconds", 0);
        QCOMPARE(cluster.evictedAt(kMissingNodeToleranceMs), "");
    }

    void theLastCordonChangeWins()
    {
        PlannedNode cluster;
        for (const bool cordoned : {true, false}) {
            cluster.set(cluster.nodeKey("a"), "spec.unschedulable", cordoned);
            cluster.evictedAt(0);
            QCOMPARE(cluster.input.member->cordoned, cordoned);
            QCOMPARE(arrayAt(cluster.node("a"), "spec.taints").size(), int(cordoned));
        }
        for (const bool cordoned : {true, false}) {
            cluster.input.member->cordoned = cordoned;
            cluster.evictedAt(0);
            QCOMPARE(boolAt(cluster.node("a"), "spec.unschedulable"), cordoned);
        }
        // An uncordon arrives while the cordon is being copied to fleet.
        cluster.set(cluster.nodeKey("a"), "spec.unschedulable", true);
        const NodePlan inFlight = planNode(cluster.state, cluster.input, cluster.firstSeen);
        cluster.input.member->cordoned = true;
        QJsonObject node = cluster.node("a");
        setUnschedulable(node, false);
        QVERIFY(inFlight.editNode(node).has_value());
        cluster.put(Kind::Node, node);
        cluster.evictedAt(0);
        QVERIFY(!cluster.input.member->cordoned);
    }

    void aDrainKeepsWorkloadsAvailable()
    {
        PlannedNode cluster;
        cluster.addReadyPod("bare");
        cluster.addReadyPod("daemon", "logs", {}, "DaemonSet");
        cluster.addReadyPod("web-1", "web");
        cluster.addReadyPod("web-2", "web");
        cluster.input.member = Member{.cordoned = true, .drainAtOnce = 2};
        QCOMPARE(cluster.evictedAt(0), "web-1 web-2");
        cluster.input.member->isDrainForced = true;
        QCOMPARE(cluster.evictedAt(0), "bare web-1 web-2");
        cluster.input.member->drainAtOnce = 1;
        QCOMPARE(cluster.evictedAt(0), "bare web-1");
        cluster.remove(cluster.podKey("bare"));
        cluster.set(cluster.podKey("web-1"), "metadata.deletionTimestamp", formatTime(0));
        QCOMPARE(cluster.evictedAt(0), "");
        cluster.addPod("web-3", "'nodeName': 'b'", "web");
        cluster.remove(cluster.podKey("web-1"));
        QCOMPARE(cluster.evictedAt(0), "");
        cluster.set(
            cluster.podKey("web-3"), "status", valueAt(cluster.pod("web-2")->json, "status"));
        QCOMPARE(cluster.evictedAt(0), "web-2");
    }

    void anOutageHoldsEvictions()
    {
        Recovery recovery(30'000);
        recovery.noteProgress(0, true);
        recovery.noteProgress(6'000, false); // a failover
        QVERIFY(!recovery.holdsEvictions(6'000));
        QVERIFY(recovery.isSettling(20'000));
        for (qint64 ms = 20'000; ms < 50'000; ms += 2'000) {
            recovery.noteProgress(ms, false);
            QVERIFY(recovery.holdsEvictions(ms));
            QCOMPARE(recovery.isSettling(ms), ms < 25'000);
        }
        recovery.noteProgress(50'000, false);
        QVERIFY(!recovery.holdsEvictions(50'000));

        recovery.noteRestart(60'000);
        recovery.noteProgress(62'000, true);
        QVERIFY(recovery.holdsEvictions(62'000));
        recovery.noteProgress(66'000, true);
        QVERIFY(!recovery.holdsEvictions(66'000));
    }

    void aPresenceKeyFromBeforeTheOutageDoesNotEndTheHold()
    {
        for (const qint64 ttlMs : {5'000, 10'000, 20'000}) {
            Recovery late(ttlMs);
            Recovery returned(ttlMs);
            late.noteRestart(0);
            returned.noteRestart(0);
            for (qint64 ms = 500; ms <= 31'000; ms += 500) {
                late.noteProgress(ms, ms <= ttlMs + 500);
                returned.noteProgress(ms, true);
                QCOMPARE(late.holdsEvictions(ms), ms < 30'000);
                QCOMPARE(returned.holdsEvictions(ms), ms < ttlMs + 2'000);
            }
        }
    }
};

QD_TEST_MAIN(TestNodePlan)
#include "tst_node_plan.moc"
