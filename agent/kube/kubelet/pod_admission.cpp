// SPDX-License-Identifier: GPL-3.0-or-later
// The part of PodWorker that checks whether the node can give a pod what it asks for.
#include "agent/kube/kubelet/device_manager.h"
#include "agent/kube/kubelet/engine/node_admission.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "shared/os/files.h"

namespace qd::kube::kubelet {

/// An error with the detail kRejected fails the pod. After any other, it waits.
Result<void> PodWorker::admit()
{
    QD_TRY(checkRuntimeHandler(m_machine.pod()));
    const State &state = m_node.context.state();
    m_isAdmitted = m_isAdmitted || !m_node.isSynced;
    if (m_isAdmitted)
        return {};
    const ObjectPtr stored = state.find({Kind::Node, {}, m_node.context.nodeName});
    if (!stored)
        return fail("InvalidNodeInfo", "The node has not been registered yet");
    QJsonObject node = stored->json;
    for (const QString &resource : m_node.devices->resources()) // a pod waits for its devices
        setEntry(node, "status.allocatable", resource, QJsonValue::Undefined);
    QList<QJsonObject> staying;
    QList<QJsonObject> ending;
    for (const auto &[uid, other] : *m_node.workers) {
        if (const PodMachine &machine = other->machine();
            other->m_isAdmitted && !machine.isFinished())
            (machine.isEnding() ? ending : staying).append(machine.pod());
    }
    const auto fitsNow = checkNodeFit(m_machine.pod(), node, staying + ending);
    m_isAdmitted = fitsNow.has_value();
    if (m_isAdmitted)
        return {};
    // The second attempt decides, which slows a controller that replaces the pod at once.
    const auto fitsLater = checkNodeFit(m_machine.pod(), node, staying);
    if (!std::exchange(m_hasFailedAdmission, true) || fitsLater)
        return fitsNow;
    return fail(Error(fitsLater.error()).with(kRejected, {}));
}

void PodWorker::noteFreeResources()
{
    if (!m_isAdmitted || m_node.devices->isRequestedBy(m_machine.pod())) {
        m_machine.retryNow();
        schedule();
    }
}

/// Fails rather than run a container with less isolation than it would get from Kubernetes.
Result<void> PodWorker::checkConfinement(const QJsonObject &container) const
{
    if (needsSelinuxLabel(m_machine.pod(), container) &&
        readOrEmpty("/sys/fs/selinux/enforce", 1) == "1")
        return fail(
            code::unsupported, "this node enforces SELinux, but containers get no SELinux label; "
                               "remove seLinuxOptions to run without one");
    return {};
}

} // namespace qd::kube::kubelet
