// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "shared/protocol/deployment/plan.h"

#include <QDeadlineTimer>

/// Deploys a list of objects as one application. docs/reference/applications.md has the rules.
namespace qd::deploy {

/// The data that a removal deletes. It never deletes an external claim: one that the newest
/// revision uses but does not define.
struct Removal {
    bool deletesVolumes = false;
    QStringList keptClaims = {};
    QStringList externalClaims = {}; ///< in addition to those of the revision
};

/// Called when the status of an object changes. `object` is its nameOf().
using Progress = std::function<void(const QString &object, const Status &status)>;

/// Like statusOf(), with the cause from the first 50 pods of a workload that is not ready.
Task<Status> diagnose(kubeclient::Client client, QJsonObject object);

const kube::Resource &claimResource();
/// The stored objects of one type that the application owns in its namespace.
Task<QList<QJsonObject>>
ownedObjects(kubeclient::Client client, Application application, kube::Resource type);

/// Whether the cluster has the default "network-isolation".
Task<bool> hasIsolation(kubeclient::Client client, QString ns, QString name);

/// Compares with the cluster by a server-side dry run. Writes nothing.
/// A skipped change is left out before the plan is checked for what cannot start.
Task<Plan> plan(
    kubeclient::Client client, Application application,
    std::function<bool(const Change &)> isSkipped = {});
/// Plans the deletion of the application's objects and revisions; no changes if it has none.
/// `application.objects` names further stored objects to delete.
Task<Plan> planRemoval(kubeclient::Client client, Application application, Removal removal);

/// Executes either plan, unless it is stale. It records a revision, and holds an object back until
/// what its annotation quarterdeck/depends-on names is ready. See also deployment.h.
Task<> apply(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline);
/// Until the applied objects are ready, and the deleted ones and their pods are gone. The error
/// names the object and the cause; its code is code::deadline after a timeout.
Task<>
waitUntilReady(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline);

} // namespace qd::deploy
