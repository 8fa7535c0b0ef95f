// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/hosts/node_test.h"

#include "agent/cluster/control/peers.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_fault.h"
#include "shared/formats/tree/tool.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::hosts {
namespace {

constexpr int kTestPort = 8080;
/// It ends by itself, because a pod without a controller would block the node's reboots.
constexpr int kTestPodSeconds = 900;
constexpr int kTestCallMs = 15'000;
/// The first may have a fault of its own.
constexpr qsizetype kMaxProbingNodes = 3;
const QString kJobAnnotation = QStringLiteral("quarterdeck/host-update");
const kube::Key kTestPod{kube::Kind::Pod, "kube-system", "host-update-test"};

/// It is bound to the node and tolerates everything, because the node is still cordoned.
QJsonObject testPodFor(const QString &nodeName, const QString &jobId)
{
    QJsonObject container{{"name", "test"}, {"image", tree::kToolImage}};
    container["imagePullPolicy"] = "Never";
    container["command"] = QJsonArray{
        tree::kToolPath, "check", QString::number(kTestPort), QString::number(kTestPodSeconds)};
    kube::setAt(container, "readinessProbe.tcpSocket.port", kTestPort);
    kube::setAt(container, "readinessProbe.periodSeconds", 1);
    kube::setAt(container, "securityContext.runAsUser", 65'534);
    // A quota may demand them.
    kube::setAt(container, "resources.requests", QJsonObject{{"cpu", "0"}, {"memory", "0"}});
    kube::setAt(container, "resources.limits", QJsonObject{{"cpu", "500m"}, {"memory", "64Mi"}});

    QJsonObject spec{{"nodeName", nodeName}, {"restartPolicy", "Never"}};
    spec["containers"] = QJsonArray() << container;
    spec["tolerations"] = QJsonArray() << QJsonObject{{"operator", "Exists"}};
    spec["automountServiceAccountToken"] = false;
    spec["terminationGracePeriodSeconds"] = 1;
    QJsonObject pod{{"apiVersion", "v1"}, {"kind", "Pod"}, {"spec", spec}};
    pod["metadata"] = QJsonObject{{"name", kTestPod.name}, {"namespace", kTestPod.ns}};
    kube::setEntry(pod, "metadata.annotations", kJobAnnotation, jobId);
    return pod;
}

Finding findingOfPod(const QJsonObject &pod)
{
    const kube::PodFault fault = kube::faultOf(pod);
    const QString cause = fault.message.isEmpty() ? fault.reason : fault.message;
    if (fault.isCurrent)
        return {"A new pod cannot run: " + cause, kube::isPodTerminal(pod)};
    if (kube::stringAt(pod, "status.phase") != u"Running")
        return {QStringLiteral("A new pod has not started")};
    if (!kube::isPodReady(pod))
        return {QStringLiteral("A new pod has not resolved a name")};
    return {};
}

} // namespace

NodeTest::NodeTest(const operations::Context &context)
    : m_kubernetes(context.kubernetes)
    , m_nodes(context.agent)
{
}

kube::ObjectPtr NodeTest::nodeObjectOf(const QString &machineId) const
{
    for (const auto &[key, node] : m_kubernetes.state().all(kube::Kind::Node)) {
        if (kube::stringAt(node->json, "status.nodeInfo.machineID") == machineId)
            return node;
    }
    return nullptr;
}

bool NodeTest::runsPods(const QString &machineId) const
{
    const kube::ObjectPtr node = nodeObjectOf(machineId);
    return node && kube::stringAt(kube::findCondition(node->json, "Ready"), "status") != u"False";
}

bool NodeTest::hasPod() const
{
    const kube::ObjectPtr pod = m_kubernetes.state().find(kTestPod);
    return pod && !pod->deleting;
}

Task<> NodeTest::removePod()
{
    const kube::DeleteOptions options{.gracePeriodSeconds = 0}; // its node may be gone
    QD_CO_TRY(co_await m_kubernetes.api.remove(kTestPod, options));
    co_return {};
}

Task<Finding> NodeTest::tryPod(QString machineId, QString jobId)
{
    QD_CO_TRY(co_await m_kubernetes.cache.sync());
    const kube::ObjectPtr node = nodeObjectOf(machineId);
    if (!node)
        co_return Finding{QStringLiteral("It is no longer a Kubernetes node")};

    kube::ObjectPtr pod = m_kubernetes.state().find(kTestPod);
    if (pod && (kube::annotationOf(pod->json, kJobAnnotation) != jobId ||
                kube::stringAt(pod->json, "status.phase") == u"Succeeded")) {
        QD_CO_TRY(co_await removePod());
        pod = nullptr;
    }
    if (!pod) {
        auto creation =
            m_kubernetes.api.create(kube::Kind::Pod, testPodFor(node->key.name, jobId), {});
        const auto created = co_await creation;
        if (!created)
            co_return Finding{"Cannot create a pod for its test: " + created.error().text()};
        pod = created->object;
    }

    if (const Finding finding = findingOfPod(pod->json); !finding.fault.isEmpty())
        co_return finding;
    co_return co_await reachPod(machineId, kube::stringAt(pod->json, "status.podIP"));
}

Task<Finding> NodeTest::reachPod(QString machineId, QString address)
{
    QList<control::Member> others = m_nodes.members();
    others.removeIf([&](const control::Member &member) {
        const kube::ObjectPtr node = nodeObjectOf(member.nodeId);
        return member.nodeId == machineId || !node || !kube::isConditionTrue(node->json, "Ready");
    });
    const api::ReachPod request{address, kTestPort};

    Finding finding;
    for (const control::Member &other : others.mid(0, kMaxProbingNodes)) {
        const auto reached = co_await control::callPeer(
            &m_nodes.links(), other.nodeId, api::kNodeHostReach.name, api::toMap(request),
            kTestCallMs);
        if (reached)
            co_return Finding();
        finding.fault = other.name + " cannot reach a new pod: " + reached.error().text();
    }
    co_return finding;
}

Task<QList<ObjectState>> NodeTest::states()
{
    const api::StateQuery all;
    QD_CO_TRY_ASSIGN(
        reply,
        co_await control::callPeer(m_nodes, m_nodes.self(), api::kClusterStates, all, kTestCallMs));
    co_return reply->items;
}

Task<Finding> NodeTest::inspectCluster(Run run, QString machineId)
{
    const api::NoParameters none;
    QD_CO_TRY_ASSIGN(
        volumes,
        co_await control::callPeer(m_nodes, m_nodes.self(), api::kVolumeList, none, kTestCallMs));
    const kube::ObjectPtr node = nodeObjectOf(machineId);
    for (const LocalVolume &volume : std::as_const(volumes->items)) {
        const bool isHere =
            node && (volume.nodeName == node->key.name || volume.replicaNode == node->key.name);
        if (isHere && !volume.replication.isEmpty() && volume.replication != u"current")
            co_return Finding{
                .fault = "The copies of volume " + volume.name + " are not in sync",
                .progresses = volume.replication == u"syncing"};
    }
    QD_CO_TRY_ASSIGN(rows, co_await states());
    co_return Finding{regressionOf(run, *rows)};
}

} // namespace qd::hosts
