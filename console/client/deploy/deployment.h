// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/deploy/deploy.h"
#include "shared/protocol/deployment/record.h"

/// Deployments that pull first and undo themselves. They need only the Kubernetes API's port.
namespace qd::deploy {

/// Each may be empty.
struct Observer {
    Progress progress = {};
    std::function<void(const Deployment &)> changed = {};
    /// Polled. True has the effect of abortDeployment(), also if the client runs the deployment.
    std::function<bool()> wantsAbort = {};
};

/// Starts a plan of plan(), and follows it to its end, which may be a failure: see outcomeOf().
/// If it isInCluster, cancelling the task only ends the following.
Task<Deployment>
runDeployment(kubeclient::Client client, Plan plan, Options options, Observer observer);
/// The same for a Helm release. `arguments` upgrade it or roll it back. The client runs it.
Task<Deployment> runHelmDeployment(
    session::Client &session, Plan plan, QStringList arguments, Options options, Observer observer);
/// Follows one that the cluster runs. It outlasts a restart of the agent.
Task<Deployment>
followDeployment(kubeclient::Client client, Deployment deployment, Observer observer);
/// An error with the summary and the log, unless it has succeeded.
Result<void> outcomeOf(const Deployment &deployment);

/// The running or else the last deployment of each application; none if the server runs none.
/// An empty `ns` or `name` means all.
Task<QList<Deployment>> deployments(kubeclient::Client client, QString ns, QString name);
/// Makes the running deployment roll back now. It does not wait for that.
Task<> abortDeployment(kubeclient::Client client, QString ns, QString name);
/// Deletes the record and its health problem. A running deployment stops where it is.
Task<> forgetDeployment(kubeclient::Client client, QString ns, QString name);

} // namespace qd::deploy
