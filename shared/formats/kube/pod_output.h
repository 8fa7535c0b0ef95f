// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

/// What clients and the kubelet agree on about pods' logs and one-off commands.
namespace qd::kube {

/// "true" on a pod: its container's output waits for kFirstAttachCommand, so that none is missed.
inline constexpr const char *kHoldsOutput = "quarterdeck/holds-output";
/// As the command of an exec, it attaches to such a container, once, even after its exit. Unlike
/// Kubernetes' attach, it reports the exit code.
inline constexpr const char *kFirstAttachCommand = "quarterdeck-attach";

/// A label on the pod of a `compose run`: its service.
inline constexpr const char *kOneOffLabel = "quarterdeck/one-off";

inline bool isOneOff(const QJsonObject &pod)
{
    return objectAt(pod, "metadata.labels").contains(QLatin1String(kOneOffLabel));
}

/// The name under which a pod's log is kept: that of its workload, or else its own. A worker cannot
/// read ReplicaSets and Jobs, so their owners' names are derived from theirs.
inline QString workloadNameOf(const QJsonObject &pod)
{
    const QJsonObject owner = objectsAt(pod, "metadata.ownerReferences").value(0);
    if (owner.isEmpty())
        return stringAt(pod, "metadata.name");
    const QString name = stringAt(owner, "name");
    const QString suffix = name.section(u'-', -1);
    const bool isOfDeployment = suffix == stringAt(pod, "metadata.labels.pod-template-hash");
    const bool isOfCronJob = stringAt(owner, "kind") == u"Job" && matchesWhole(name, R"(.+-\d{8})");
    return isOfDeployment || isOfCronJob ? name.section(u'-', 0, -2) : name;
}

} // namespace qd::kube
