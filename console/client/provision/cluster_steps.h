// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/provision/plan.h"
#include "console/client/provision/shell.h"
#include "console/client/session/client.h"
#include "console/client/session/profile.h"

/// The steps that use the control protocol. They wait while the client changes to another node.
namespace qd::provision {

/// Updates the plan's cluster ID, nodes, addresses and volumes, and what a new node must fit.
Task<> survey(session::Client &client, Plan &plan);
/// A short-lived token with the voters' addresses and the ranges, for `quarterdeckd join`.
Task<QString> invite(session::Client &client, Plan plan, bool asWorker);
/// Whether the connected node can open a TCP connection to this address.
Task<bool> reachesFromNode(session::Client &client, QString address, quint16 port);
/// Takes the output of `quarterdeckd mesh offer`, and returns the input of `mesh accept`.
Task<QByteArray> enrollInMesh(session::Client &client, QByteArray offer);
/// Restarts the node's agent if they are new, and waits until the cluster lists them.
Task<> setOutsideAddresses(session::Client &client, api::NodeAddresses node, QStringList hosts);
/// Returns when the node is drained or lost. With `force`, also when the rest cannot move.
Task<> drain(session::Client &client, QString nodeId, bool force);
Task<> removeNode(session::Client &client, Node node);
/// Ends the advice to replace the CA because of this removed node.
Task<> reportWiped(session::Client &client, QString nodeId);
Task<QList<HealthProblem>> readProblems(session::Client &client);
/// Warnings about the volumes that a restored cluster has yet to fill.
Task<QStringList> readPendingVolumes(session::Client &client);
/// See Plan::requireRollingUpgrade().
Task<> requireRollingUpgrade(session::Client &client, Plan plan);
/// Fails with the findings of the upgrade's check, if there are any.
Task<> requireDecisions(session::Client &client);
Task<> requireVersion(session::Client &client, QString nodeId, QString version);
/// Waits until the node runs `version` and healthGate() has passed for some seconds.
Task<>
awaitHealthy(session::Client &client, QString nodeId, QString version, QList<HealthProblem> before);

/// Pairs by the name, address and route in `draft`, and saves the profile. Returns a warning or an
/// empty string.
Task<QString> pair(Environment environment, QString token, session::Profile draft);
Task<std::shared_ptr<session::Client>> openProfile(Environment environment, QString name);

} // namespace qd::provision
