// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/applications/target.h"
#include "shared/protocol/api/app_task.h"

/// The operations that set up what the cluster does for an application by itself.
namespace qd::applications {

/// As findApplication(), but NAMESPACE/NAME need not exist: a task can precede its application.
Task<> locate(Target *target);
/// Creates the ConfigMap of taskStateName(), or merges `data` into it.
Task<QJsonObject> saveTaskState(const Target *target, QString task, kube::StringMap data);
/// With its runs.
Task<api::AppTaskStatus> readTask(const Target *target, QString task);
/// Waits for the end of a run. One that has not succeeded is an error.
Task<AutomationRun> awaitRun(const Target *target, QString task, qint64 number);

// tasks.cpp
Response autoUpdate(Target *target);
Response scheduleCommand(Target *target);
Response unscheduleTask(Target *target);
Response listTasks(Target *target);
Response listRuns(Target *target);
Response triggerTask(Target *target);
// following.cpp
Response follow(Target *target);
Response unfollow(Target *target);
Response deployKey(Target *target);
Response webhook(Target *target);

} // namespace qd::applications
