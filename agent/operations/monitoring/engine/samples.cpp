// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/monitoring/engine/samples.h"

#include "agent/kube/stats/engine/exposition.h"
#include "shared/protocol/api/methods/sso.h"

#include <QMetaEnum>

namespace qd::monitoring {
namespace {

using Labels = QMap<QString, QString>;

template <class Enum>
QString enumLabel(Enum value)
{
    return QString::fromLatin1(QMetaEnum::fromType<Enum>().valueToKey(int(value)));
}

} // namespace

Samples samplesOf(const NodeUsage &usage)
{
    Samples all{
        {"quarterdeck_node_cpu_cores", "CPU in use.", double(usage.cpuMillicores) / 1000},
        {"quarterdeck_node_cpu_capacity_cores", "CPUs.",
         double(usage.cpuCapacityMillicores) / 1000},
        {"quarterdeck_node_memory_bytes", "Memory in use.", double(usage.memoryBytes)},
        {"quarterdeck_node_memory_capacity_bytes", "Total memory.",
         double(usage.memoryCapacityBytes)},
        {"quarterdeck_node_disk_bytes", "Space in use on the state's disk.",
         double(usage.diskBytes)},
        {"quarterdeck_node_disk_capacity_bytes", "Size of the state's disk.",
         double(usage.diskCapacityBytes)},
        {"quarterdeck_node_receive_bytes_per_second", "Incoming traffic.",
         double(usage.receivedBytesPerSecond)},
        {"quarterdeck_node_transmit_bytes_per_second", "Outgoing traffic.",
         double(usage.sentBytesPerSecond)}};
    for (const auto &[resource, value] :
         {std::pair("cpu", usage.cpuPressure),
          {"memory", usage.memoryPressure},
          {"io", usage.ioPressure}}) {
        const Labels labels{{"resource", resource}};
        all.append(
            {"quarterdeck_node_pressure_ratio", "Share of time that tasks stalled.",
             double(value) / 10'000, labels});
    }
    for (const WorkloadUsage &each : usage.workloads) {
        const Labels labels{{"kind", each.kind}, {"name", each.name}};
        all += Samples{
            {"quarterdeck_workload_cpu_cores", "CPU in use.", double(each.cpuMillicores) / 1000,
             labels},
            {"quarterdeck_workload_memory_bytes", "Memory in use.", double(each.memoryBytes),
             labels}};
    }
    all.removeIf([](const operations::Sample &sample) { return sample.value < 0; });
    return all;
}

Samples samplesOf(const QuorumStatus &status)
{
    return {
        {"quarterdeck_node_has_quorum", "1 if the node reaches a quorum.", double(status.quorum)}};
}

Samples samplesOf(const OverlayNode &overlay)
{
    if (overlay.state == OverlayNode::State::Off)
        return {};
    const Labels labels{{"backend", overlay.backend}};
    return {
        {"quarterdeck_network_ready", "1 if the pod network is ready.",
         double(overlay.state == OverlayNode::State::Ready), labels},
        {"quarterdeck_network_peers", "Other subnets with a route.", double(overlay.peers)}};
}

Samples samplesOf(const NodeUpdate &update)
{
    const Labels labels{
        {"state", enumLabel(update.state)}, {"version", update.version}, {"group", update.group}};
    return {{"quarterdeck_update_info", "The state of the node's system updates.", 1, labels}};
}

Samples samplesOf(const Node &node)
{
    const Labels labels{{"node", shownName(node.name, node.id)}};
    return {
        {"quarterdeck_node_ready", "1 if the node is present.",
         double(node.state == Node::State::Ready), labels},
        {"quarterdeck_node_cordoned", "1 if it takes no new workloads.",
         double(node.cordon != Node::Cordon::None), labels}};
}

Samples samplesOf(const Unit &unit)
{
    const Labels labels{{"unit", unit.name}};
    return {
        {"quarterdeck_unit_launched", "1 if the unit should run.",
         double(unit.desired == Unit::Target::Launched), labels},
        {"quarterdeck_unit_active", "1 if it is active.", double(unit.activeState == u"active"),
         labels},
        {"quarterdeck_unit_failing", "1 if it failed or keeps crashing.", double(unit.isFailing()),
         labels},
        {"quarterdeck_unit_restarts_total", "Automatic restarts.", double(unit.restarts), labels}};
}

Samples samplesOf(const PodGroup &group)
{
    const std::pair<const char *, int> counts[] = {
        {"failing", group.failing},
        {"unschedulable", group.unschedulable},
        {"starting", group.starting},
        {"ready", group.ready},
        {"completed", group.completed}};
    Samples all;
    for (const auto &[state, count] : counts) {
        const Labels labels{{"node", group.id}, {"state", state}};
        all.append({"quarterdeck_pods", "Pods by node and state.", double(count), labels});
    }
    return all;
}

Samples samplesOf(const UpdateGroup &group)
{
    const Labels labels{{"group", group.name}};
    return {
        {"quarterdeck_update_group_halted", "1 if the rollout has halted.",
         double(group.state == UpdateGroup::State::Halted), labels},
        {"quarterdeck_update_group_nodes", "Nodes in the group.", double(group.instances), labels},
        {"quarterdeck_update_group_updated", "Nodes at its version.", double(group.updated),
         labels},
        {"quarterdeck_update_group_failed", "Nodes that failed.", double(group.failed), labels}};
}

Samples samplesOf(const AccessEntry &certificate)
{
    if (!certificate.expiry.isValid() || certificate.state == u"revoked" ||
        certificate.name.startsWith(sso::kIdentityPrefix))
        return {};
    const Labels labels{
        {"kind", certificate.kind}, {"name", certificate.name}, {"id", certificate.id}};
    return {
        {"quarterdeck_access_expiry_timestamp_seconds",
         "When a certificate for the cluster expires.",
         double(certificate.expiry.toSecsSinceEpoch()), labels}};
}

Samples samplesOf(const kube::Object &pod)
{
    double restarts = 0;
    for (const char *path : {"status.initContainerStatuses", "status.containerStatuses"}) {
        for (const QJsonObject &container : kube::objectsAt(pod.json, path))
            restarts += double(kube::integerAt(container, "restartCount"));
    }
    const Labels labels{{"namespace", pod.key.ns}, {"pod", pod.key.name}};
    return {
        {"quarterdeck_pod_ready", "1 if the pod is ready.",
         double(kube::isConditionTrue(pod.json, "Ready")), labels},
        {"quarterdeck_pod_restarts_total", "Restarts of its containers.", restarts, labels}};
}

QByteArray exposition(const Samples &samples)
{
    Exposition page;
    for (const operations::Sample &sample : samples)
        page.add(sample.name, sample.help, sample.value, sample.labels);
    return page.text();
}

} // namespace qd::monitoring
