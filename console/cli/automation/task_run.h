// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_methods/applications.h"
#include "console/client/kube/client.h"
#include "console/client/session/client.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/api/automation_job.h"

/// Runs the built-in automations of an application.
namespace qd::cli {

using TaskLog = std::function<void(const QString &line)>;

/// The error code of a run that has rightly done nothing.
inline const QString kTaskSkipped = QStringLiteral("task.skipped");

/// `client` outlives the task.
Task<> runAppTask(session::Client *client, automations::Job job, api::AppTask task, TaskLog log);

/// Both clients have the rights of the task's author.
struct TaskRun {
    session::Client &session;
    kubeclient::Client server;
    automations::Job job;
    api::AppTask task;
    TaskLog log;

    /// A method for the task's application.
    template <class Request>
    Task<QJsonObject> call(const applications::Method<Request> &method, Request request = {}) const
    {
        request.name = task.ns + u'/' + task.name;
        return method({session}, request);
    }
    /// The rows of the operation `show`, by name. After `compose down`, it skips the run.
    Task<QMap<QString, QJsonObject>> services() const;
    /// A key of the task's ConfigMap. Both fail once the application has been removed.
    Task<QString> readState(QString key) const;
    Task<> saveState(QString key, QString value) const;
};

/// After an outage, the cluster makes up for a missed run at any time of day.
bool isInUpdateWindow(const api::AppTask &task, qint64 nowMs);

Task<> followGit(const TaskRun *run);
Task<> updateImages(const TaskRun *run);
Task<> runInService(const TaskRun *run);

} // namespace qd::cli
