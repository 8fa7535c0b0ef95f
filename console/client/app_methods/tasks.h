// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_methods/target.h"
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
Response autoUpdate(Target *target, AutoUpdateRequest request);
Response scheduleCommand(Target *target, ScheduleRequest request);
Response unscheduleTask(Target *target, TaskRequest request);
Response listTasks(Target *target, NamedRequest request);
Response listRuns(Target *target, TaskRequest request);
Response triggerTask(Target *target, TriggerRequest request);
// following.cpp
Response follow(Target *target, FollowRequest request);
Response unfollow(Target *target, NamedRequest request);
Response deployKey(Target *target, ReplaceRequest request);
Response webhook(Target *target, WebhookRequest request);

} // namespace qd::applications
