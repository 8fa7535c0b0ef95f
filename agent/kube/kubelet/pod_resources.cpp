// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pressure.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kubelet {

std::unique_ptr<nativeruntime::NetworkSandbox> PodWorker::makeSandbox() const
{
    NodeFacts facts = readNodeFacts(m_usesHostNetwork);
    facts.serviceRange = objects().serviceRange();
    facts.address = m_node.context.nodeIp;
    return std::make_unique<nativeruntime::NetworkSandbox>(
        m_services.layout, m_services.workers, m_services.network, "pod-" + m_uid,
        planPodSandbox(m_machine.pod(), facts));
}

/// If the unit engine refuses, the first container creates the slice with the default weight.
Task<> PodWorker::createSlice()
{
    const int weight = cpuWeightFor(podRequests(m_machine.pod()).cpuMillicores);
    const auto started = co_await m_services.units.startSlice(podSlice(m_uid), weight);
    if (started || started.error().code == code::nodeUnreachable)
        co_return started;
    record({true, "FailedCPUWeight", started.error().text()});
    co_return {};
}

/// The runs that version 0.1 started have the default weight, which would starve newer pods.
Task<> PodWorker::weighAdoptedRuns()
{
    const QJsonObject pod = m_machine.pod();
    QList<std::pair<QString, qint64>> requests;
    for (const QJsonObject &container : allContainers(pod)) {
        const nativeruntime::Instance *instance = runningInstance(stringAt(container, "name"));
        if (instance && instance->record().launch.cpuWeight == 0)
            requests.emplace_back(
                nativeruntime::unitName(instance->record()),
                milliOf(valueAt(container, "resources.requests.cpu")));
    }
    if (!requests.isEmpty())
        requests.emplaceFront(podSlice(m_uid), podRequests(pod).cpuMillicores);
    for (const auto &request : std::as_const(requests)) {
        const auto done =
            co_await m_services.units.setCpuWeight(request.first, cpuWeightFor(request.second));
        if (!done)
            record({true, "FailedCPUWeight", done.error().text()});
    }
    co_return {};
}

/// Otherwise a DaemonSet's next pod would fill the disk again at once.
bool PodWorker::waitsForDiskSpace() const
{
    const ObjectPtr node = m_node.context.state().find({Kind::Node, {}, m_node.context.nodeName});
    return node && isConditionTrue(node->json, "DiskPressure") && isEvictable(m_machine.pod()) &&
           m_node.runtime.podContainers(m_uid).isEmpty();
}

} // namespace qd::kube::kubelet
