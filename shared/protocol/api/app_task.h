// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/automations.h"

/// An application's tasks are built-in automations. This is how they are stored.
namespace qd::applications {

inline constexpr QLatin1String kGitTask("git");
inline constexpr QLatin1String kUpdateTask("update");

QString automationNameOf(const api::AppTaskName &task);
/// The ConfigMap with a task's state. It goes with the application, and the task ends without it.
QString taskStateName(const api::AppTaskName &task);
bool isTaskState(const QJsonObject &object, const QString &application);

/// These leave the script and the role to the agent.
Result<api::AutomationDefinition> automationOf(const api::AppTask &task);
Result<api::AutomationDefinition> automationOf(const api::AppRepository &repository);
/// Nothing for a user's script.
std::optional<api::AppTask> taskOf(const api::AutomationDefinition &definition);
api::AppRepository repositoryOf(const api::AutomationDefinition &follower);

} // namespace qd::applications
