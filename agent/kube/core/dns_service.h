// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "agent/kube/core/settings.h"

/// The Service by which programs find the cluster's name server. Each agent answers at its address
/// while it has no endpoints.
namespace qd::kube {

inline const Key kDnsService{
    Kind::Service, QStringLiteral("kube-system"), QStringLiteral("kube-dns")};
inline const QString kBuiltInAnnotation = QStringLiteral("quarterdeck/built-in");

inline QJsonObject builtInDnsService(const network::Subnet &services)
{
    const QJsonObject metadata{
        {"namespace", kDnsService.ns},
        {"name", kDnsService.name},
        {"annotations", QJsonObject{{kBuiltInAnnotation, "true"}}},
        {"labels",
         QJsonObject{{"k8s-app", "kube-dns"}, {"kubernetes.io/cluster-service", "true"}}}};
    const QJsonArray ports{
        QJsonObject{{"name", "dns"}, {"port", 53}, {"protocol", "UDP"}},
        QJsonObject{{"name", "dns-tcp"}, {"port", 53}, {"protocol", "TCP"}}};
    return {
        {"metadata", metadata},
        {"spec", QJsonObject{{"clusterIP", dnsAddress(services)}, {"ports", ports}}}};
}

/// Such a Service does not reserve its address, so that a user's own name server can take it.
inline bool isBuiltInDnsService(const QJsonObject &service)
{
    return keyOf(Kind::Service, service) == kDnsService &&
           !annotationOf(service, kBuiltInAnnotation).isEmpty() &&
           objectAt(service, "spec.selector").isEmpty();
}

} // namespace qd::kube
