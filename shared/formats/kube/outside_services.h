// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

/// How the ingress verifies the certificate of a machine outside the cluster.
namespace qd::kube {

/// On its Service: the trusted certificates as PEM, or kUnverified. Empty: the node's own CAs.
inline const QString kBackendCaAnnotation = QStringLiteral("quarterdeck/backend-ca");
/// Likewise: a name that the certificate must have. The node's own CAs need one.
inline const QString kBackendNameAnnotation = QStringLiteral("quarterdeck/backend-name");
inline const QString kUnverified = QStringLiteral("none");

inline constexpr const char *kTlsProtocols = "(?i)https|h2|grpcs";

inline bool usesTlsToBackend(const QJsonObject &ingress)
{
    const QString ours = annotationOf(ingress, "quarterdeck/backend-protocol");
    const QString nginx = annotationOf(ingress, "nginx.ingress.kubernetes.io/backend-protocol");
    return matchesWhole((ours.isEmpty() ? nginx : ours).trimmed(), kTlsProtocols);
}

/// Its endpoints are written by hand, and it does not say how to verify them.
inline bool lacksBackendTrust(const QJsonObject &service)
{
    return objectAt(service, "spec.selector").isEmpty() &&
           annotationOf(service, kBackendCaAnnotation).isEmpty() &&
           annotationOf(service, kBackendNameAnnotation).isEmpty();
}

/// Whether `qdctl ingress forward` has made the Service.
inline bool isForwardService(const QJsonObject &service)
{
    return stringAt(service, "metadata.name").startsWith(u"forward-") &&
           objectsAt(service, "metadata.ownerReferences").value(0).value("kind") == "Ingress";
}

} // namespace qd::kube
