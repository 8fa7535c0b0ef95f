// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

namespace qd::deploy {

/// The note of a revision from Git begins with this.
inline constexpr QLatin1String kCommitNote("Commit ");

/// An update of images or a commit may be deployed unattended, so neither returns a host from a
/// Traefik to the ingress.
void keepWithheld(QJsonObject &object, const QJsonObject &stored, const Application &application);

/// Adds warnings that say what each view of docker.sock will show and, beside a Traefik that sees
/// the cluster, which proxy serves the routes of a revision from before that Traefik. Names the
/// hosts that return from a Traefik to the ingress.
Task<> describeDockerAccess(Target *cluster, Plan *plan);

} // namespace qd::deploy
