// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/settings.h"
#include "agent/kube/core/system_namespace.h"

/// Which LoadBalancer Services get a floating address instead of the nodes' addresses.
namespace qd::kube {

inline QString poolModeOf(const State &state)
{
    const ObjectPtr holder = state.find(systemNamespaceKey());
    return holder ? annotationOf(holder->json, kPoolModeAnnotation) : QString();
}

/// A Service that has the nodes' addresses keeps them until it names a pool.
inline bool wantsPoolAddress(const QString &mode, const QJsonObject &service)
{
    if (mode.isEmpty() || stringAt(service, "spec.type") != u"LoadBalancer")
        return false;
    const QString balancer = annotationOf(service, kBalancerAnnotation);
    if (const QString pool = annotationOf(service, kPoolAnnotation); !pool.isEmpty())
        return pool != u"none" && balancer != u"none" &&
               stringAt(service, "spec.loadBalancerClass").isEmpty();
    return balancer == u"nodes" && !isConditionTrue(service, kBalancerCondition) &&
           (mode == u"auto" || !stringAt(service, "spec.loadBalancerIP").isEmpty() ||
            isConditionTrue(service, kPoolCondition));
}

} // namespace qd::kube
