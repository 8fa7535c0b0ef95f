// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/health/engine/application_rules.h"
#include "agent/node/health/engine/services.h"
#include "shared/protocol/health/incidents.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/unit.h"

/// Gives each application, service, unit and node its one state. Pure.
///
/// The first of these that holds decides:
///
///     Unknown                  there is no quorum, or its node does not respond
///     Down, Degraded           it has a problem that no planned work covers
///     Maintenance, Deploying   planned work has taken it down, or its pods are starting
///     Stopped, Running
///
/// So Running means that all pods are ready, and that each of its routes is served.
namespace qd::health {

struct StateFacts {
    const kube::State &objects;
    const Problems &problems;
    const ProblemWorkloads &workloads;
    const IncidentFacts &links; ///< with `covered`
    QList<PlannedWork> planned = {};
    QList<Node> nodes = {};
    QList<Unit> units = {};
    QList<IngressRoute> routes = {};
    IngressSettings ingress = {};
    QString self = {};               ///< the machine ID of the node that judges
    QSet<QString> stoppedUnits = {}; ///< by that node, because it has no quorum
};

struct States {
    QList<ObjectState> rows;
    QHash<QString, QStringList> outages; ///< for IncidentFacts
};

/// A row's `since` is invalid unless the facts show it.
States statesOf(const StateFacts &facts);

} // namespace qd::health
