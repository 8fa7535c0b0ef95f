// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/kubelet/engine/device_edits.h"
#include "agent/kube/kubelet/engine/launch_plan.h"

/// What the options of a Compose service change in a container's plan.
namespace qd::kube::kubelet {

/// As JSON, the probes for the HEALTHCHECK in an image's "config", if the options enable it.
QString planImageProbes(const QJsonObject &options, const QJsonObject &image);

/// `ceilings` has the maximum of each ulimit by name, or -1 for none. Returns those it has lowered.
QStringList planUlimits(
    nativeruntime::Process &process, const QJsonObject &options,
    const QMap<QString, qint64> &ceilings);

/// Whether the pod is a service with `init: true`, which the converter expresses as a shared PID
/// namespace. Its PID 1 must have the service's user and output, so it gets no container "POD".
bool hasOwnInit(const QJsonObject &pod);

/// A deleted or evicted pod is replaced at once, but may write to the service's volumes until the
/// end of its grace period. `isRunning` tells by UID whether a pod has a process on this node.
bool hasStoppingPredecessor(
    const State &state, const QJsonObject &pod,
    const std::function<bool(const QString &)> &isRunning);

/// Removes the mounts that stand for devices.
QList<DeviceRequest> takeDevices(ContainerPlan &plan);

/// Removes composepod::kHooksVariable, and returns its value.
QString takeHooks(nativeruntime::Process &process);

/// The container without its references to the ConfigMaps that keep it off older nodes.
QJsonObject withoutGuards(const QJsonObject &pod, QJsonObject container);

} // namespace qd::kube::kubelet
