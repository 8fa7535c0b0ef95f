// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// How Compose projects in different namespaces share data and names, as on one Docker host.
///
/// Data stays in the claim of the project that had it first, the *holder*. Every other project has
/// a *link*: a claim without a volume, which names the holder.
namespace qd::kube::sharing {

/// The class of a link. It does not exist, so a cluster that does not know links provisions no
/// empty volume for one.
inline constexpr const char *kLinkClass = "quarterdeck-shared";
/// On a link: the holder, as NAMESPACE/NAME.
inline constexpr const char *kFrom = "quarterdeck/shared-from";
/// A link's label with its own namespace. A copy that is restored elsewhere must not reach the
/// data.
inline constexpr const char *kInto = "quarterdeck/shared-into";
/// On a holder, from the controllers: the namespaces whose pods may mount it, separated by commas.
inline constexpr const char *kWith = "quarterdeck/shared-with";
/// On a claim: NAMESPACE/NAME of another claim, on whose node its volume is created.
inline constexpr const char *kBeside = "quarterdeck/beside";
/// On a claim: the `name` of its volume in the Compose file.
inline constexpr const char *kVolumeName = "quarterdeck/volume-name";
/// A JSON object by the project's paths in its claim. On that claim, the values are the local
/// directories, if known. On a link, they are the paths in the holder.
inline constexpr const char *kDirectories = "quarterdeck/directories";
/// On a headless Service: a JSON object with its names on each network. Without it, all of its
/// names are on the network NAMESPACE-default.
inline constexpr const char *kNetworks = "quarterdeck/networks";

/// Empty unless the claim is a link.
inline QString holderOf(const QJsonObject &claim)
{
    return stringAt(claim, "spec.storageClassName") == QLatin1String(kLinkClass)
               ? annotationOf(claim, kFrom)
               : QString();
}

/// Whether a namespace with these labels takes part. Its pods may mount any path of a node, so
/// sharing gives its users nothing that they could not take.
inline bool isUnconfined(const StringMap &labels)
{
    return labels.value("pod-security.kubernetes.io/enforce", "privileged") == u"privileged";
}

/// Empty if the annotation is missing or invalid.
inline QJsonObject objectIn(const QString &annotation)
{
    return annotation.isEmpty() ? QJsonObject()
                                : parseJsonObject(annotation.toUtf8()).value_or(QJsonObject());
}

} // namespace qd::kube::sharing
