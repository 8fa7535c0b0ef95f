// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/revisions.h"
#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

/// Compares an application's objects with the cluster. Nothing here writes an object.
namespace qd::deploy {

/// The data that a removal deletes. It never deletes an external claim: one that the newest
/// revision uses but does not define.
struct Removal {
    bool deletesVolumes = false;
    QStringList keptClaims = {};
    QStringList externalClaims = {}; ///< in addition to those of the revision
};

using ChangeFilter = std::function<bool(const Change &)>;

/// Validates by server-side dry runs. A skipped change is left out before the plan is checked for
/// what cannot start.
Task<Plan> planChanges(Target *cluster, Application application, ChangeFilter isSkipped = {});
/// Adds the deletion of what only earlier revisions have deployed.
Task<> planPruning(Target *cluster, Plan *plan, QList<Revision> history);
/// Applying a manifest starts a stopped Deployment, but not a Job. So Jobs start with the source or
/// with the other services, and stay stopped through a change of settings, even if it replaces
/// them.
void planStoppedJobs(Plan &plan, bool isSettingsChange);
/// Of the application's objects and revisions; no changes if it has none. `application.objects`
/// names further stored objects to delete.
Task<Plan> planDeletion(Target *cluster, Application application, Removal removal);
/// Fails if the application was deployed after the plan.
Task<Order> orderFor(Target *cluster, Plan plan, Options options);

/// Any operator of a namespace can rewrite its revisions. So a plan that no user reviews must not
/// change these kinds.
inline const QStringList kRightsKinds{"Role", "RoleBinding", "ResourceQuota", "LimitRange"};
/// Fails if the plan changes anything outside its application's namespace, or one of these kinds.
Task<> requireOwnNamespace(Target *cluster, Plan plan, QStringList refusedKinds);

/// The Secrets that a removal has kept with the application's volumes; none while it is deployed.
Task<QList<QJsonObject>> keptSecrets(Target *cluster, Application application);
QStringList
replacedSecretWarnings(const QList<QJsonObject> &kept, const QList<QJsonObject> &objects);

} // namespace qd::deploy
