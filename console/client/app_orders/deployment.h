// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "shared/protocol/planning/command.h"

/// Deployments that pull first and undo themselves. They need only the Kubernetes API's port.
namespace qd::deploy {

/// Each may be empty.
struct Observer {
    Progress progress = {};
    std::function<void(const Deployment &)> changed = {};
    /// Polled. True has the effect of abortDeployment(), also if the client runs the deployment.
    std::function<bool()> wantsAbort = {};
    std::function<void(const QStringList &warnings)> planned = {}; ///< of a command
};

class ClientTarget;

/// Starts a plan of plan(), and follows it to its end, which may be a failure: see outcomeOf().
/// If it isInCluster, cancelling the task only ends the following.
Task<Deployment>
runDeployment(kubeclient::Client client, Plan plan, Options options, Observer observer);
/// The same for a command, which the cluster also plans. If it cannot, `here` does both, and a note
/// says so. The result has no ID if there was nothing to do.
Task<Deployment>
runCommand(ClientTarget *here, Application application, Command command, Observer observer);
/// Carries out a plan of planRemoval() as a command. Returns warnings.
Task<QStringList> runRemoval(
    kubeclient::Client client, Plan plan, Progress progress, int timeoutSeconds, bool waits = true);
/// As runDeployment(), for a Helm release. `arguments` upgrade it or roll it back. The client runs
/// it.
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
