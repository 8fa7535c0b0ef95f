// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/operations/core/context.h"
#include "agent/operations/core/keys.h"
#include "shared/protocol/api/app_task.h"

/// The rights and the lifetime of the built-in automations that work for an application.
namespace qd::automations {

/// Completes the result of applications::automationOf(). The task of a confined user is only a
/// viewer, and acts with a token that ends with the user's account or invitation.
Result<Definition>
withRightsOf(const operations::Context &context, const rpc::Caller &author, Definition definition);
/// The ConfigMap that ties a task to its application. It goes to the trash with the application,
/// and returns with it. Null if there is none, and for a user's script.
kube::ObjectPtr taskStateOf(const kube::State &state, const Definition &definition);
/// Whether that is the ConfigMap with this UID, or has been restored from it.
bool continues(const kube::ObjectPtr &taskState, const QString &uid);
/// Whether it is a task whose application has been removed, even if it was deployed again.
bool isOrphaned(const kube::State &state, const Record &record);
/// With the present names of its services.
api::AppTask withRenames(const kube::State &state, api::AppTask task);

/// The task of an application in the trash. It keeps the rights of its author, which a record that
/// any operator of the namespace can rewrite could not vouch for.
struct RemovedTask {
    Definition definition; ///< with its script
    QString creator;
    bool paused = false;
    QString stateUid;
    QD_FIELDS(definition, creator, paused, stateUid)
};
/// Below it, by "NAME.STATE_UID", for as long as the trash keeps the application.
inline const QString kRemovedTasks = operations::kSecretRoot + QStringLiteral("/removed-tasks");

} // namespace qd::automations
