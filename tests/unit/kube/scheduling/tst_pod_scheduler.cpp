// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/storage.h"
#include "tests/support/time_bound.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

#include <QElapsedTimer>

using namespace qd;
using namespace qd::kube;
using namespace qd::test;

namespace {

void addZonedNodes(ScheduledCluster &cluster)
{
    cluster.addNode("a", {{"zone", "x"}});
    cluster.addNode("b", {{"zone", "x"}, {"disk", "ssd"}});
    cluster.addNode("c", {{"zone", "y"}, {"rank", "7"}});
}

QString requiredTerms(const QString &terms)
{
    return "'affinity': {'nodeAffinity': {'requiredDuringSchedulingIgnoredDuringExecution': "
           "{'nodeSelectorTerms': [" +
           terms + "]}}}";
}

QString podAffinity(const QString &type, const QString &app)
{
    return QString("'affinity': {'%1': {'requiredDuringSchedulingIgnoredDuringExecution': "
                   "[{'topologyKey': 'zone', 'labelSelector': {'matchLabels': {'app': '%2'}}}]}}")
        .arg(type, app);
}

QString noneOfThree(const QString &reasons)
{
    return "0/3 nodes are available: " + reasons + ".";
}

} // namespace

class TestPodScheduler : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aSurplusReplicaGetsNoClaim()
    {
        ScheduledCluster cluster;
        cluster.addNode("a");
        const Key set{Kind::ReplicaSet, "default", "db"};
        cluster.put(
            set.kind, looseJson("'metadata': {'namespace': 'default', 'name': 'db', 'uid': 'db'}, "
                                "'spec': {'replicas': 1}"));
        cluster.put(
            kinds::kClaim, looseJson("'metadata': {'namespace': 'default', 'name': 'data', "
                                     "'uid': 'data'}, 'spec': {'volumeName': 'pv'}, "
                                     "'status': {'phase': 'Bound'}"));
        cluster.put(
            kinds::kVolume,
            looseJson("'metadata': {'name': 'pv'}, 'spec': {'claimRef': {'namespace': 'default', "
                      "'name': 'data', 'uid': 'data'}}"));
        const auto addReplica = [&cluster](const QString &name, bool hasClaim = true) {
            const QString volume = "{'persistentVolumeClaim': {'claimName': 'data'}}";
            cluster.put(
                Kind::Pod,
                looseJson(QString("'metadata': {'namespace': 'default', 'name': '%1', 'uid': '%1', "
                                  "'ownerReferences': [{'apiVersion': 'apps/v1', 'name': 'db', "
                                  "'kind': 'ReplicaSet', 'uid': 'db', 'controller': true}]}, "
                                  "'spec': {'volumes': [%2]}")
                              .arg(name, hasClaim ? volume : QString())));
        };
        const QString surplus = "Its ReplicaSet has more pods than replicas";

        // Two schedulers might choose differently, so neither pod goes first.
        addReplica("one");
        addReplica("two");
        QCOMPARE(cluster.outcomeOf("one"), surplus);
        QCOMPARE(cluster.outcomeOf("two"), surplus);
        cluster.remove(cluster.podKey("two"));
        QCOMPARE(cluster.outcomeOf("one"), "a");

        addReplica("three");
        QCOMPARE(cluster.outcomeOf("three"), surplus);
        cluster.set(set, "spec.replicas", 2);
        QCOMPARE(cluster.outcomeOf("three"), "a");

        addReplica("stateless", false);
        QCOMPARE(cluster.outcomeOf("stateless"), "a");

        cluster.set(set, "spec.replicas", 9);
        cluster.remove(set);
        addReplica("orphan");
        QCOMPARE(cluster.outcomeOf("orphan"), surplus);
    }

    void aKeptRankingChoosesLikeANewOne()
    {
        using namespace kube::scheduling;
        ScheduledCluster cluster;
        SeededRandom random(58);
        Ranking ranking;
        for (int step = 0; step < 400; ++step) {
            const QString node = QString::number(random.below(9));
            const QString name = QString::number(random.below(40));
            if (!cluster.state.find(cluster.nodeKey(node)))
                cluster.addNode(node);
            else if (step % 7 == 0)
                cluster.remove(cluster.nodeKey(node));
            else if (step % 3 == 0)
                cluster.set(cluster.nodeKey(node), "spec.unschedulable", step % 4 == 0);
            else
                cluster.ledger.setUnits(node, {}, step % 5 == 0);
            if (cluster.pod(name))
                cluster.remove(cluster.podKey(name));
            cluster.addPod(name, requesting("'cpu': '400m'"), "web");
            const ObjectPtr pod = cluster.pod(name);
            const PodNeeds needs = PodNeeds::of(*pod, cluster.ledger);
            const NodeChoice kept =
                chooseNode(*pod, needs, cluster.ledger, cluster.policy, &ranking);
            const NodeChoice fresh = chooseNode(*pod, needs, cluster.ledger, cluster.policy);
            QCOMPARE(kept.nodeName + kept.explanation, fresh.nodeName + fresh.explanation);
            cluster.schedule();
        }
    }

    void affinityFollowsTheLabelsOfNamespaces()
    {
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        cluster.put(Kind::Namespace, looseJson("'metadata': {'name': 'default'}"));
        cluster.addPod("db", "'nodeName': 'c'", "db");
        const QString near =
            podAffinity("podAffinity", "db")
                .replace("[{", "[{'namespaceSelector': {'matchLabels': {'team': 'a'}}, ");
        QCOMPARE(
            cluster.place("web", near), noneOfThree("3 node(s) didn't match pod affinity rules"));
        cluster.set({Kind::Namespace, {}, "default"}, "metadata.labels.team", "a");
        QCOMPARE(cluster.outcomeOf("web"), "c");
    }

    void overheadIsReservedOnlyWithARuntimeClass()
    {
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        QCOMPARE(cluster.place("plain", "'overhead': {'cpu': '3'}"), "a");
        QCOMPARE(
            cluster.place("boxed", "'runtimeClassName': 'box', 'overhead': {'cpu': '3'}"),
            noneOfThree("3 Insufficient cpu"));
    }

    void filters_data()
    {
        QTest::addColumn<QString>("spec");
        QTest::addColumn<QString>("outcome");
        const auto row = [](const char *name, const QString &spec, const QString &outcome) {
            QTest::newRow(name) << spec << outcome;
        };
        const QString noMatch = noneOfThree("3 node(s) didn't match Pod's node affinity/selector");
        row("selector", "'nodeSelector': {'disk': 'ssd'}", "b");
        row("no selector match", "'nodeSelector': {'disk': 'tape'}", noMatch);
        row("second term",
            requiredTerms(
                "{'matchExpressions': [{'key': 'gpu', 'operator': 'Exists'}]}, "
                "{'matchExpressions': [{'key': 'rank', 'operator': 'Gt', 'values': ['5']}]}"),
            "c");
        row("fields",
            requiredTerms(
                "{'matchFields': [{'key': 'metadata.name', 'operator': 'In', 'values': ['b']}]}"),
            "b");
        row("empty term", requiredTerms("{}"), noMatch);
        row("preferred",
            "'affinity': {'nodeAffinity': {'preferredDuringSchedulingIgnoredDuringExecution': "
            "[{'weight': 1, 'preference': {'matchExpressions': [{'key': 'rank', 'operator': "
            "'Exists'}]}}]}}",
            "c");
        row("exact fit", requesting("'cpu': '2', 'memory': '4Gi'"), "a");
        row("too large", requesting("'cpu': '2001m', 'memory': '8Ei'"),
            noneOfThree("3 Insufficient cpu, 3 Insufficient memory"));
        row("extended", requesting("'example.com/gpu': '1'"),
            noneOfThree("3 Insufficient example.com/gpu"));
        row("gated", "'schedulingGates': [{'name': 'x'}]",
            "Scheduling is blocked due to non-empty scheduling gates");
        row("other scheduler", "'schedulerName': 'mine'", "");
    }
    void filters()
    {
        QFETCH(QString, spec);
        QFETCH(QString, outcome);
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        QCOMPARE(cluster.place("p", spec), outcome);
    }

    void eachNodeGivesItsReason()
    {
        ScheduledCluster cluster;
        QCOMPARE(cluster.place("early"), "no nodes available to schedule pods");
        addZonedNodes(cluster);
        cluster.set(cluster.nodeKey("a"), "spec.unschedulable", true);
        cluster.set(
            cluster.nodeKey("b"), "spec",
            looseJson("'taints': [{'key': 'k', 'value': 'v', 'effect': 'NoSchedule'}]"));
        cluster.set(cluster.nodeKey("c"), "status.conditions", QJsonArray());
        QCOMPARE(
            cluster.outcomeOf("early"),
            noneOfThree("1 node(s) had untolerated taint {k: v}, 1 node(s) had untolerated taint "
                        "{node.kubernetes.io/not-ready: }, 1 node(s) were unschedulable"));
        QCOMPARE(cluster.place("tolerant", "'tolerations': [{'key': 'k', 'value': 'v'}]"), "b");
        QCOMPARE(
            cluster.lastMessage,
            "Successfully assigned default/tolerant to b: the only feasible node of 3");
        cluster.set(cluster.nodeKey("a"), "spec.unschedulable", false);
        QCOMPARE(cluster.outcomeOf("early"), "a");
    }

    void replicasAreSpreadBeforeLoad()
    {
        QD_PROVES("P55", "P175");
        ScheduledCluster cluster;
        cluster.addNode("a");
        cluster.addNode("b");
        for (const char *name : {"x", "y", "z"})
            cluster.addPod(name, "'nodeName': 'a'");
        QCOMPARE(cluster.place("web-1", {}, "web"), "b");
        QVERIFY(cluster.lastMessage.endsWith(
            "the lowest load of pods and units (0) among 2 feasible nodes"));
        QCOMPARE(cluster.place("web-2", {}, "web"), "a");
        QVERIFY(cluster.lastMessage.contains("the fewest replicas of this workload (0)"));
        QCOMPARE(cluster.place("web-3", {}, "web"), "b");
    }

    void unitsAndPodsShareCapacityAndPolicy()
    {
        ScheduledCluster cluster;
        cluster.addNode("a");
        cluster.addNode("b");
        fleet::Tenants units;
        units.insert("db.service", fleet::Requirements{.uses = {0, 1000}});
        cluster.ledger.setUnits("a", units, false);
        QCOMPARE(cluster.place("spread", requesting("'cpu': '600m'")), "b");
        cluster.policy = fleet::Policy::Pack;
        QCOMPARE(cluster.place("packed", requesting("'cpu': '100m'")), "a");
        QVERIFY(cluster.lastMessage.contains("the most reserved capacity (50%)"));
        QCOMPARE(
            cluster.place("large", requesting("'cpu': '1500m'")),
            "0/2 nodes are available: 2 Insufficient cpu.");
        cluster.ledger.setUnits("a", {}, false);
        QCOMPARE(cluster.outcomeOf("large"), "a");
        QCOMPARE(cluster.ledger.podRequestsOn("a").cpu, 1600);
        cluster.set(cluster.podKey("large"), "status.phase", "Succeeded");
        QCOMPARE(cluster.ledger.podRequestsOn("a").cpu, 100);
    }

    void hostPortsConflict()
    {
        ScheduledCluster cluster;
        cluster.addNode("a");
        const auto port = [](const QString &more) {
            return "'containers': [{'ports': [{'hostPort': 80" + more + "}]}]";
        };
        QCOMPARE(cluster.place("one", port(", 'hostIP': '10.0.0.1'")), "a");
        QCOMPARE(cluster.place("udp", port(", 'protocol': 'UDP'")), "a");
        QCOMPARE(cluster.place("two", port(", 'hostIP': '10.0.0.2'")), "a");
        QVERIFY(cluster.place("all", port({})).contains("didn't have free ports"));
        cluster.remove(cluster.podKey("one"));
        cluster.remove(cluster.podKey("two"));
        QCOMPARE(cluster.outcomeOf("all"), "a");
    }

    void podAffinityWaitsForItsPeer()
    {
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        QCOMPARE(
            cluster.place("cache", podAffinity("podAffinity", "db")),
            noneOfThree("3 node(s) didn't match pod affinity rules"));
        cluster.addPod("db", "'nodeName': 'c'", "db");
        QCOMPARE(cluster.outcomeOf("cache"), "c");
        QCOMPARE(cluster.place("first", podAffinity("podAffinity", "group"), "group"), "a");
        QCOMPARE(cluster.place("second", podAffinity("podAffinity", "group"), "group"), "b");
    }

    void antiAffinityHoldsInBothDirections()
    {
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        const QString apart = podAffinity("podAntiAffinity", "web");
        QCOMPARE(cluster.place("web-1", apart, "web"), "a");
        QCOMPARE(cluster.place("web-2", apart, "web"), "c");
        QCOMPARE(
            cluster.place("web-3", apart, "web"),
            noneOfThree("3 node(s) didn't match pod anti-affinity rules"));
        QCOMPARE(
            cluster.place("plain", {}, "web"),
            noneOfThree("3 node(s) didn't satisfy existing pods anti-affinity rules"));
        cluster.remove(cluster.podKey("web-2"));
        QCOMPARE(cluster.outcomeOf("web-3"), "c");
    }

    void topologySpreadLimitsTheSkew()
    {
        ScheduledCluster cluster;
        addZonedNodes(cluster);
        const QString spread =
            "'topologySpreadConstraints': [{'maxSkew': 1, 'topologyKey': 'zone', "
            "'labelSelector': {'matchLabels': {'app': 'web'}}}]";
        QString nodes;
        for (int i = 0; i < 5; ++i)
            nodes += cluster.place(QString::number(i), spread, "web");
        QCOMPARE(nodes, "acbca");
        cluster.set(cluster.nodeKey("c"), "spec.unschedulable", true);
        QVERIFY(cluster.place("5", spread, "web").contains("2 node(s) didn't match pod topology"));
    }

    void workIsProportionalToChanges()
    {
        constexpr int kNodes = 20;
        constexpr int kPlaced = kNodes * nodes::kMaxPodsPerNode;
        ScheduledCluster cluster;
        for (int i = 0; i < kNodes; ++i)
            cluster.addNode(QString::number(i));
        QElapsedTimer timer;
        timer.start();
        for (int i = 0; i < kPlaced + 300; ++i)
            cluster.addPod(QString::number(i), requesting("'cpu': '1m'"), "web");
        QCOMPARE(cluster.schedule(), kPlaced + 300);
        qInfo() << timer.nsecsElapsed() / 1000 / kPlaced << "us per pod";
        QD_TIME_BOUND(timer.elapsed() < kPlaced / 2);
        QCOMPARE(cluster.queue->attempts(), quint64(kPlaced + 1));
        QCOMPARE(cluster.lastMessage, "0/20 nodes are available: 20 Too many pods.");

        cluster.set(cluster.podKey("0"), "status.phase", "Running");
        QCOMPARE(cluster.schedule(), 0);
        cluster.remove(cluster.podKey("0"));
        QCOMPARE(cluster.schedule(), 1);
        QCOMPARE(cluster.queue->attempts(), quint64(kPlaced + 3));
    }
};

QD_TEST_MAIN(TestPodScheduler)
#include "tst_pod_scheduler.moc"
