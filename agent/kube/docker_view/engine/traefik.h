// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/formats/kube/docker_view.h"

/// What a user's own Traefik serves in place of the ingress. Pure.
namespace qd::kube::dockerview {

/// The applications whose Traefik has the route of this Ingress, whether it runs or not; usually
/// empty.
QString traefikFor(const State &state, const QJsonObject &ingress);
/// Whether the Ingress has yet to get the label kWithheld.
bool needsWithholding(const State &state, const QJsonObject &ingress);

/// A host in the labels of a service, which the ingress leaves to a Traefik that cannot serve it.
struct LostHost {
    QString host;
    QString service; ///< NAMESPACE/NAME
    QString cause;
    QString remedy;
};

/// Empty unless one of the grants is Traefik's.
QList<LostHost> lostHosts(const State &state, const Grants &grants);

} // namespace qd::kube::dockerview
