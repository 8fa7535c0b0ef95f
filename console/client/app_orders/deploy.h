// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/client.h"
#include "shared/protocol/planning/planner.h"

#include <QDeadlineTimer>

/// Deploys a list of objects as one application. docs/reference/deploying.md has the rules.
namespace qd::deploy {

/// Called when the status of an object changes. `object` is its nameOf().
using Progress = std::function<void(const QString &object, const Status &status)>;

/// Like statusOf(), with the cause from the first 50 pods of a workload that is not ready.
Task<Status> diagnose(kubeclient::Client client, QJsonObject object);

const kube::Resource &claimResource();
/// The stored objects of one type that the application owns in its namespace.
Task<QList<QJsonObject>>
ownedObjects(kubeclient::Client client, Application application, kube::Resource type);

/// False for another Kubernetes, which gets portable objects and no isolation.
Task<bool> isQuarterdeck(kubeclient::Client client);

/// These run readRevisions(), planChanges() and planDeletion() in this client.
Task<QList<Revision>> revisions(kubeclient::Client client, Application application);
Task<Plan> plan(kubeclient::Client client, Application application, ChangeFilter isSkipped = {});
Task<Plan> planRemoval(kubeclient::Client client, Application application, Removal removal);

/// Until the applied objects are ready, and the deleted ones and their pods are gone. The error
/// names the object and the cause; its code is code::deadline after a timeout.
Task<>
waitUntilReady(kubeclient::Client client, Plan plan, Progress progress, QDeadlineTimer deadline);

} // namespace qd::deploy
