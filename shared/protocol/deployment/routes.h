// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

/// The end of a deployment's verification: its domains are served as it has asked.
namespace qd::deploy {

/// From the time at which the pods are ready.
inline constexpr qint64 kRouteWaitMs = 30'000;
/// A node has not confirmed a restriction. A rollback would take that from the other nodes too.
inline const QString kUnprotected = QStringLiteral("deploy.unprotected");

/// The names of Ingresses. On a GET of kDeploymentsPath, each list is a parameter, with commas.
struct RouteQuery {
    QString ns;
    QStringList restricted; ///< every node of the ingress must have their restrictions
    QStringList probed;     ///< their pods must accept connections
};

/// The member "routes" of the response. Each is a sentence, and usually empty.
struct RouteFaults {
    QString unprotected;
    QString refused;
    QD_FIELDS(unprotected, refused)
};

/// For a run whose objects are ready. False if it has to wait.
Task<bool> verifyRoutes(Target *target, QList<Change> changes, Execution *run);

} // namespace qd::deploy
