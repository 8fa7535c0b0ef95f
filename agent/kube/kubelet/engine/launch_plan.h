// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"

/// Translates a pod's spec for the native runtime.
namespace qd::kube::kubelet {

struct NodeFacts {
    QString hostname;
    QByteArray resolvConf;    ///< as the pod's network can use it
    quint64 capabilities = 0; ///< the agent's bounding set
    qint64 memoryBytes = 0;
    network::Subnet serviceRange = network::kDefaultServiceRange;
    QString address = {};
};

struct VolumeMount {
    QJsonObject volume;
    QString subPath; ///< empty: the whole volume
    QString target;
    bool readOnly = false;
    bool receivesMounts = false;
    bool sharesMounts = false;
};

struct ContainerPlan {
    nativeruntime::Launch launch; ///< its mounts are only the volumes that the image declares
    QList<VolumeMount> mounts;
};

nativeruntime::SandboxSpec planPodSandbox(const QJsonObject &pod, const NodeFacts &node);

/// `image` is the "config" object of the image. An error is a CreateContainerConfigError.
Result<ContainerPlan> planContainer(
    const PodInputs &inputs, const QJsonObject &container, const QJsonObject &image,
    const NodeFacts &node);

bool requiresNonRoot(const QJsonObject &pod, const QJsonObject &container);

QString podSlice(const QString &uid);
/// The CPUWeight= for a request. One CPU has a unit's default weight.
int cpuWeightFor(qint64 millicores);

struct SysctlPlan {
    QStringList settings; ///< NAME=VALUE
    QStringList ignored;  ///< the names of those that would affect the node
};
SysctlPlan planSysctls(const QJsonObject &pod);

} // namespace qd::kube::kubelet
