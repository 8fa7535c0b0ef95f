// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/cluster_switches.h"
#include "shared/formats/kube/compose_options.h"

/// What the default "published-ports" means for a Service.
namespace qd::kube {

/// Its ports were written as for Docker, such as 8080:80.
inline bool hasDockerPorts(const State &state, const QJsonObject &service)
{
    return annotationOf(service, composepod::kPublished) == u"true" ||
           (annotationOf(service, "app.quarterdeck/source") == u"form" &&
            isSwitchedOn(state, "published-ports"));
}

/// A LoadBalancer Service whose author has not asked for the node ports that Kubernetes adds.
inline bool forgoesNodePorts(const State &state, const QJsonObject &service)
{
    return stringAt(service, "spec.type") == u"LoadBalancer" && hasDockerPorts(state, service) &&
           isSwitchedOn(state, "published-ports");
}

inline bool publishesNoPorts(const ObjectPtr &node)
{
    return node && node->labels.contains("node.kubernetes.io/exclude-from-external-load-balancers");
}

} // namespace qd::kube
