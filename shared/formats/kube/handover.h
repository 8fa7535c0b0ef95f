// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// How a service's pods hand their traffic over to their successors.
///
/// A plan sets the annotation on a Deployment, and the controllers copy it to the pods. It is not
/// in the template, so adding a domain replaces no pod. The strategy stays Recreate, because only
/// the cluster knows whether an image has a VOLUME, and one that ignores the annotation must not
/// start a second writer.
namespace qd::kube {

inline constexpr const char *kHandoverAnnotation = "quarterdeck/handover";
/// On a Deployment: "start-first" or "stop-first", as its author has asked.
inline constexpr const char *kUpdateOrderAnnotation = "quarterdeck/update-order";
/// A deleted pod with a handover gets its stop signal this much later. Meanwhile the nodes stop
/// sending it requests, and it finishes those that it has.
inline constexpr qint64 kDrainMs = 3'000;

struct Handover {
    bool startsFirst = false;
    /// A container without a health check has started once it listens on this TCP port. 0: at once.
    int port = 0;

    QString encode() const;
    bool operator==(const Handover &) const = default;
};

/// Empty if the annotation is missing, invalid, of another version, or over 256 characters.
std::optional<Handover> handoverOf(const QJsonObject &object);

/// Why a pod of this template must not run beside its predecessor; empty if it may.
QString obstacleToOverlap(const QJsonObject &pod);

} // namespace qd::kube
