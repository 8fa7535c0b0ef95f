// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/ingress.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "agent/node/health/engine/application_rules.h"
#include "agent/node/health/engine/evidence.h"
#include "agent/node/health/engine/liveness.h"
#include "agent/node/health/engine/metrics.h"
#include "agent/node/health/engine/node_rules.h"
#include "agent/node/health/engine/workload_rules.h"
#include "agent/node/metrics/pod_groups.h"
#include "shared/net/rpc/frame.h"
#include "tests/support/proof.h"

#include <QJsonDocument>

using namespace qd;
using namespace qd::health;

namespace {

QStringList linesOf(const Problems &problems)
{
    QStringList lines;
    for (const HealthProblem &each : ranked(problems))
        lines.append(QStringList{statusOf({each}), each.summary, each.cause}.join(u'|'));
    return lines;
}

Problems podProblems(const kube::State &state, qint64 nowMs)
{
    ClusterFacts facts;
    PodGroup &group = facts.pods.emplaceBack();
    for (const auto &entry : state.all(kube::Kind::Pod)) {
        group.pods += metrics::judgePod(*entry.second, nowMs).state;
        group.failing += group.pods.last().health == PodState::Health::Failing;
    }
    return clusterProblems(facts);
}

QString subnetOf(int node)
{
    return QStringLiteral("10.%1.%2.0/24").arg(node / 256).arg(node % 256);
}

/// Nodes n0, n1, ... whose probes fail if either end is in `blocked`.
struct Ring {
    Ring(int size, const QList<int> &blocked)
    {
        QStringList subnets;
        for (int i = 0; i < size; ++i)
            subnets.append(subnetOf(i));
        for (int i = 0; i < size; ++i) {
            const QString id = QStringLiteral("n%1").arg(i);
            facts.nodes.append({.id = id, .name = id, .state = Node::State::Ready});
            QStringList failed = neighboursOf(subnetOf(i), subnets);
            failed.removeIf([&](const QString &subnet) {
                return !blocked.contains(i) && !blocked.contains(subnets.indexOf(subnet));
            });
            checked.nodes.append({id, true, true, subnetOf(i), failed, "No reply"});
        }
    }
    Problems problems() const { return nodeProblems(facts, checked); }

    ClusterFacts facts;
    api::NodeHealth checked;
};

void put(kube::State &state, kube::Kind kind, const char *name, QByteArray fields)
{
    QJsonObject json = QJsonDocument::fromJson('{' + fields.replace('\'', '"') + '}').object();
    QVERIFY(!json.isEmpty());
    kube::setAt(json, "metadata.name", name);
    kube::setAt(json, "metadata.uid", name);
    kube::setAt(json, "metadata.creationTimestamp", kube::formatTime(0));
    if (kind != kube::Kind::Node)
        kube::setAt(json, "metadata.namespace", "default");
    state.put(kube::makeObject(kind, json, 1));
}

void putDeployment(kube::State &state, int replicas, const QByteArray &progress)
{
    put(state, kube::Kind::Deployment, "shop",
        "'spec': {'replicas': " + QByteArray::number(replicas) +
            ", 'template': {'metadata': {'labels': {'app': 'shop'}}}},"
            "'status': {'conditions': [{'type': 'Progressing', " +
            progress + "}]}");
}

/// A Deployment whose pod has been running since time 0 without becoming ready, and its Service.
kube::State neverReady()
{
    using kube::Kind;
    kube::State state;
    putDeployment(state, 2, "'status': 'True', 'reason': 'ReplicaSetUpdated'");
    put(state, Kind::ReplicaSet, "rs",
        "'metadata': {'ownerReferences': [{'uid': 'shop', 'controller': true}]}");
    put(state, Kind::Pod, "pod",
        "'metadata': {'ownerReferences': [{'uid': 'rs', 'controller': true}]},"
        "'status': {'phase': 'Running'}");
    put(state, Kind::Event, "pod.1",
        "'type': 'Warning', 'involvedObject': {'uid': 'pod'}, 'message': 'Probe failed'");
    put(state, Kind::Service, "web", "'spec': {'selector': {'app': 'shop'}}");
    return state;
}

/// Runs the ticks of this period, in which only `alive` send heartbeats.
QStringList runTicks(Liveness &liveness, qint64 fromMs, qint64 toMs, const QStringList &alive)
{
    QStringList fallen;
    for (qint64 now = fromMs; now < toMs; now += Liveness::kTickMs) {
        for (const QString &worker : alive)
            liveness.hear(worker, now);
        fallen += liveness.tick(now);
    }
    return fallen;
}

} // namespace

class TestHealth : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aDrainedNodeIsReportedAfterAnHourOrIfItIsTheLast()
    {
        ClusterFacts facts{.now = QDateTime::fromSecsSinceEpoch(1'000'000)};
        facts.nodes = {{.id = "a", .state = Node::State::Ready}};
        facts.nodes[0].cordon = Node::Cordon::Drained;
        facts.tasks = {{.id = "a", .stage = FleetTask::Stage::Done, .ended = facts.now}};
        QCOMPARE(clusterProblems(facts).size(), 1);
        facts.nodes.append({.id = "b", .state = Node::State::Ready});
        QCOMPARE(clusterProblems(facts).size(), 0);
        facts.now = facts.now.addSecs(3600);
        QCOMPARE(clusterProblems(facts).size(), 1);
    }

    void failedProbesAreAttributedToTheBlockedNodes()
    {
        QCOMPARE(linesOf(Ring(3, {}).problems()), QStringList());
        QCOMPARE(
            linesOf(Ring(3, {1}).problems()),
            {"degraded|n1 is cut off from the pod network|No reply · Failed with n0, n2"});
        QCOMPARE(
            linesOf(Ring(2, {1}).problems()),
            {"degraded|The pod network is broken between n0 and n1|No reply"});
        QStringList blamed;
        for (const HealthProblem &problem : ranked(Ring(1000, {500, 502, 900}).problems()))
            blamed.append(problem.node);
        QCOMPARE(blamed, QStringList({"n500", "n502", "n900"}));
    }

    void aDeadNodeIsNoFaultOfTheOverlayAndAMissingOneIsUnknown()
    {
        Ring ring(3, {1});
        ring.checked.nodes.removeAt(1);
        QCOMPARE(ring.problems().size(), 1);
        QCOMPARE(ring.problems().first().id, "check.node/n1");
        QCOMPARE(statusOf(ring.problems()), "unknown");
        ring.facts.quorum.silentNodes = {{"n1"}};
        QCOMPARE(linesOf(ring.problems()), QStringList());
        QCOMPARE(clusterProblems(ring.facts).value(0).id, "node.silent/n1");
    }

    void severalNodesNeedAPodNetwork()
    {
        Ring ring(2, {});
        ring.checked.nodes[1].hasPodNetwork = false;
        QCOMPARE(ring.problems().value(0).id, "overlay.off/n1");
        ring.checked.nodes[0].hasPodNetwork = false;
        QCOMPARE(ring.problems().size(), 1);
        QCOMPARE(ring.problems().first().remedy, "Run qdctl network enable");
        ring.checked.nodes[0].needsPodNetwork = false;
        QCOMPARE(linesOf(ring.problems()), QStringList());
    }

    void outdatedProgramsAndNetworkFaultsNameTheirNode()
    {
        const Subject node = Subject::ofNode("a", "n0");
        QCOMPARE(linesOf(versionProblems({"a", "2", "2", "2"}, node)), QStringList());
        QCOMPARE(
            linesOf(versionProblems({"a", "2", "1", "2"}, node)),
            {"warning|n0 runs an outdated unit engine|Version 1 is running, and 2 is installed"});
        QCOMPARE(versionProblems({"a", "1", "", "2"}, node).value(0).id, "node.oldAgent/a");
        network::NodeStatus status;
        QCOMPARE(linesOf(networkProblems(status, node)), QStringList());
        status.setProblem(network::NodeStatus::Part::Services, "No nft");
        QCOMPARE(
            linesOf(networkProblems(status, node)),
            {"degraded|The Services on n0 are out of date|No nft"});
    }

    void cordonedVotersAreNoProblemBesideWorkers()
    {
        Ring ring(2, {});
        ring.facts.nodes[0].cordon = Node::Cordon::Cordoned;
        QCOMPARE(clusterProblems(ring.facts).value(0).id, "node.cordoned/n0");
        ring.facts.nodes[1].worker = true;
        QCOMPARE(linesOf(clusterProblems(ring.facts)), QStringList());
        ring.facts.nodes[1].cordon = Node::Cordon::Cordoned;
        QCOMPARE(clusterProblems(ring.facts).value(0).id, "node.cordoned/n1");
    }

    void aServiceBetweenTwoCrashesKeepsItsIncident()
    {
        for (const auto &[started, seconds] : {std::pair("40", 42), std::pair("10", 65)}) {
            kube::State state;
            put(state, kube::Kind::Deployment, "web", "'spec': {'replicas': 0}");
            put(state, kube::Kind::Pod, "web-1",
                QByteArray("'metadata': {'labels': {'app.kubernetes.io/component': 'web'},"
                           "'ownerReferences': [{'apiVersion': 'apps/v1', 'kind': 'Deployment', "
                           "'name': 'web',"
                           "'uid': 'web', 'controller': true}],"
                           "'annotations': {'quarterdeck/keep-image-volumes': 'true'}},"
                           "'spec': {'containers': [{'name': 'web'}]},"
                           "'status': {'conditions': [{'type': 'Ready', 'status': 'True'}],"
                           "'containerStatuses': [{'name': 'web', 'ready': true, 'restartCount': 3,"
                           "'state': {'running': {'startedAt': '1970-01-01T00:00:41Z'}},"
                           "'lastState': {'terminated': {'reason': 'OOMKilled',"
                           "'startedAt': '1970-01-01T00:00:SSZ', 'finishedAt': "
                           "'1970-01-01T00:00:40Z'}}}]}")
                    .replace("SS", started));
            IncidentFacts facts{.now = QDateTime::fromSecsSinceEpoch(seconds, Qt::UTC)};
            const Problems found = podProblems(state, facts.now.toMSecsSinceEpoch());
            const auto [problems, workloads] = groupedByApplication(found, state);
            facts.evidence = evidenceFor(problems, workloads, state, facts.now);
            QVERIFY(
                incidentsOf(problems, facts).value(0).summary.endsWith("web runs out of memory"));
            QCOMPARE(podProblems(state, 101'000).size(), 0);
        }
    }

    void aPodThatRestartsWithoutBackingOffIsReported()
    {
        for (const QByteArray reason : {"Error", "Completed"}) {
            kube::State state;
            put(state, kube::Kind::Pod, "web",
                "'status': {'containerStatuses': [{'restartCount': 3, 'lastState': {'terminated': {"
                "'startedAt': '1970-01-01T00:00:10Z', 'finishedAt': '1970-01-01T00:00:40Z',"
                "'reason': '" +
                    reason + "'}}}]}");
            QCOMPARE(podProblems(state, 99'000).size(), reason == "Error" ? 1 : 0);
            QCOMPARE(podProblems(state, 100'000).size(), 0);
        }
    }

    void aDeploymentIsReportedOnceItsPodsAreOverdue()
    {
        kube::State state = neverReady();
        QCOMPARE(linesOf(workloadProblems(state, kUnreadyGraceMs - 1)), QStringList());
        const QString cause = "0 of 2 available · pod is not ready: Probe failed";
        const QString service =
            "degraded|Service default/web has no endpoints|Deployment shop has no ready pod";
        QCOMPARE(
            linesOf(workloadProblems(state, kUnreadyGraceMs)),
            QStringList(
                {service, "warning|Deployment default/shop has unavailable pods|" + cause}));
        putDeployment(state, 2, "'status': 'True', 'reason': 'NewReplicaSetAvailable'");
        QCOMPARE(
            linesOf(workloadProblems(state, kUnreadyGraceMs)).first(),
            "degraded|Deployment default/shop has unavailable pods|" + cause);
        putDeployment(state, 2, "'status': 'False', 'reason': 'ProgressDeadlineExceeded'");
        QCOMPARE(
            linesOf(workloadProblems(state, 15'000)),
            QStringList({"degraded|Deployment default/shop has stalled|" + cause, service}));
        putDeployment(state, 0, "'status': 'True'");
        QCOMPARE(linesOf(workloadProblems(state, 15'000)), QStringList());
        put(state, kube::Kind::Service, "web", "'spec': {'selector': {'app': 'shpo'}}");
        QCOMPARE(workloadProblems(state, 15'000).value(0).cause, "No ready pod matches app=shpo");
    }

    void oneCauseIsOneProblemOfItsApplication()
    {
        kube::State state = neverReady();
        const auto ownedBy = [](const QByteArray &kind, const QByteArray &name) -> QByteArray {
            return "'metadata': {'ownerReferences': [{'apiVersion': 'apps/v1', 'controller': true,"
                   "'kind': '" +
                   kind + "', 'name': '" + name + "', 'uid': '" + name + "'}]}";
        };
        const Problems early =
            groupedByApplication(workloadProblems(state, 15'000), state).problems;
        put(state, kube::Kind::ReplicaSet, "rs", ownedBy("Deployment", "shop"));
        put(state, kube::Kind::Pod, "killed",
            ownedBy("ReplicaSet", "rs") +
                ", 'spec': {'containers': [{'resources': {'limits': {'memory': '8Mi'}}}]}, "
                "'status':"
                "{'containerStatuses': [{'lastState': {'terminated': {'reason': 'OOMKilled'}}}]}");
        put(state, kube::Kind::Pod, "bare", "'spec': {}");
        put(state, kube::kinds::kIngress, "site", "'spec': {}");
        Problems all = workloadProblems(state, 15'000);
        for (const QString pod : {"killed", "bare"})
            all += problemOf("pod.failing", Severity::Error, {"pods/default/" + pod, pod}, "Crash");
        for (const QString cause : {"no endpoints available for service \"web\"", "No certificate"})
            all += problemOf(
                "ingress.route", Severity::Warning, {"ingress/default/site#0", "a"},
                "ingress/default/site: " + cause);

        const Problems grouped = groupedByApplication(all, state).problems;
        QCOMPARE(grouped.size(), 3);
        QCOMPARE(grouped[0].summary, "Application default/shop is unhealthy");
        QCOMPARE(grouped[0].cause, "Deployment shop · Out of memory at its limit of 8Mi · Crash");
        QCOMPARE(grouped[1].summary, "Pod bare is failing");
        QVERIFY(grouped[2].cause.endsWith(u"No certificate"));
        QCOMPARE(early.size(), 1);
        QCOMPARE(early[0].id, grouped[0].id);
        QCOMPARE(early[0].severity, Severity::Error);
    }

    void aSlowStartGetsTimeButAFailedOneDoesNot()
    {
        kube::State state = neverReady();
        const auto isReportedAt = [&state](const QByteArray &pod, qint64 nowMs) {
            put(state, kube::Kind::Pod, "pod",
                "'metadata': {'ownerReferences': [{'uid': 'rs', 'controller': true}]}," + pod);
            return linesOf(workloadProblems(state, nowMs)).join(u' ').contains("unavailable pods");
        };
        const QByteArray probed = "'spec': {'containers': [{'readinessProbe': {'periodSeconds': "
                                  "10}}]}, 'status': {'phase': 'Running'}";
        QVERIFY(!isReportedAt(probed, 14'999));
        QVERIFY(isReportedAt(probed, 15'000));
        const auto waiting = [](const QByteArray &reason) -> QByteArray {
            return "'status': {'phase': 'Pending', 'containerStatuses': [{'state': {'waiting': "
                   "{'reason': '" +
                   reason + "'}}}]}";
        };
        QVERIFY(!isReportedAt(waiting("ContainerCreating"), kStartGraceMs - 1));
        QVERIFY(isReportedAt(waiting("ImagePullBackOff"), kUnreadyGraceMs));
        QVERIFY(isReportedAt(
            "'status': {'conditions': [{'type': 'PodScheduled', 'reason': 'Unschedulable'}]}",
            kUnreadyGraceMs));
    }

    void aReportFitsOneFrameAndCountsEverything()
    {
        Problems problems;
        const QString text(5000, u'x');
        for (int i = 0; i < 3000; ++i) {
            const QString rule = QString::fromUtf8(kRules[size_t(i) % std::size(kRules)].id);
            const HealthProblem claimed{
                "id",
                Severity::Error,
                i % 2 == 0 ? rule : QString::number(i),
                text,
                text,
                text,
                "other",
                {},
                text,
                text,
                text};
            problems.append(reportedBy(claimed, QString::number(i), "worker"));
        }
        QCOMPARE(problems.first().node, "0");
        const Problems listed = ranked(problems);
        QCOMPARE(countOf(listed, Severity::Error), 3000);
        QCOMPARE(ranked(listed), listed);
        QVERIFY(rpc::encodeFrame(api::toMap(api::HealthReport{{}, listed, {}})).size() < 1 << 20);
    }

    void metricsHaveOneStatusAndNoNames()
    {
        const QByteArray text = metricsText(Ring(3, {1}).problems());
        QVERIFY(text.contains("quarterdeck_health_status{status=\"degraded\"} 1\n"));
        QVERIFY(text.contains("quarterdeck_health_status{status=\"healthy\"} 0\n"));
        QVERIFY(text.contains("{rule=\"overlay.unreachable\",severity=\"error\"} 1\n"));
        QVERIFY(!text.contains("n1"));
    }

    void aSilentWorkerIsNamedOnceAndAStallNamesNone()
    {
        Liveness liveness;
        runTicks(liveness, 0, 250, {"a", "b"});
        QCOMPARE(runTicks(liveness, 250, 2000, {"a"}), QStringList());
        QCOMPARE(runTicks(liveness, 2000, 9000, {"a"}), {"b"});
        QVERIFY(liveness.isSuspect("b") && !liveness.isOutage(9000));
        QCOMPARE(liveness.tick(20'000), QStringList());
        QCOMPARE(runTicks(liveness, 20'250, 21'000, {"a", "b"}), QStringList());
        QVERIFY(!liveness.isSuspect("b"));
    }

    void theSilenceOfMostWorkersIsAnOutage()
    {
        Liveness liveness;
        runTicks(liveness, 0, 250, {"a", "b", "c", "d", "e", "f"});
        QCOMPARE(runTicks(liveness, 250, 3000, {"a"}).size(), 5);
        QVERIFY(liveness.isOutage(3000));
    }

    void aSilentNodesPodsBecomeUnreadyAndStay()
    {
        kube::State state;
        const QByteArray ready = "'status': {'conditions': [{'type': 'Ready', 'status': 'True'}]}";
        put(state, kube::Kind::Node, "w", ready);
        put(state, kube::Kind::Pod, "pod", "'spec': {'nodeName': 'w'}, " + ready);
        kube::nodes::FirstSeen seen;
        for (const qint64 nowMs : {0, 3'600'000}) {
            const kube::nodes::NodeInput input{
                "w", kube::nodes::Member{.isSilent = true}, false, nowMs, nowMs};
            const kube::nodes::NodePlan plan = kube::nodes::planNode(state, input, seen);
            QCOMPARE(plan.notReady.size(), 1U);
            QVERIFY(plan.evictions.empty() && !plan.editNode);
        }
    }
};

QD_TEST_MAIN(TestHealth)
#include "tst_health.moc"
