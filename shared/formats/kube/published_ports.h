// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/json.h"

/// Where the nodes serve the ports of a Service.
namespace qd::kube {

/// "node": only at each node's IPv4 address in the cluster. "all", the default: at every address.
inline const QString kPublishedAddressesAnnotation =
    QStringLiteral("quarterdeck/published-addresses");
/// Kubernetes' older spelling of spec.loadBalancerSourceRanges.
inline const QString kSourceRangesAnnotation =
    QStringLiteral("service.beta.kubernetes.io/load-balancer-source-ranges");

/// An unknown value opens nothing.
inline bool servesAllAddresses(const QJsonObject &service)
{
    const QString addresses = annotationOf(service, kPublishedAddressesAnnotation);
    return addresses.isEmpty() || addresses == u"all";
}

/// Its ports were written as for Docker, such as 8080:80.
inline bool hasDockerPorts(const QJsonObject &service)
{
    return annotationOf(service, composepod::kPublished) == u"true" ||
           annotationOf(service, "app.quarterdeck/source") == u"form";
}

/// A LoadBalancer Service whose author has not asked for the node ports that Kubernetes adds.
inline bool forgoesNodePorts(const QJsonObject &service)
{
    return stringAt(service, "spec.type") == u"LoadBalancer" && hasDockerPorts(service);
}

} // namespace qd::kube
