// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/app_task.h"

#include "shared/base/git_url.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/application.h"

namespace qd::applications {
namespace {

// The `file` of an automation marks it as a task. Its arguments are the namespace, the
// application, and then:
// - for kFollowerFile, the path and the host key's fingerprint;
// - for kUpdaterFile, "none", "backup" or "restore", the window, and the services;
// - for kCommandFile, the task's name, the service, and the command.
constexpr QLatin1String kUpdaterFile("(update images)");
constexpr QLatin1String kCommandFile("(run a command)");

constexpr int kMaxWindowMinutes = 24 * 60;
constexpr qsizetype kReadableNameLength = 23;

} // namespace

QString automationNameOf(const api::AppTaskName &task)
{
    QString readable = task.task + u'-' + task.name;
    QString identity = task.ns + u'/' + task.name;
    if (task.task != kGitTask)
        identity += u'/' + task.task;
    readable.truncate(kReadableNameLength);
    return readable + u'-' + sha256Hex(identity.toUtf8()).left(16);
}

QString taskStateName(const api::AppTaskName &task)
{
    return task.task == kGitTask ? gitStateName(task.name) : "quarterdeck." + task.name + ".tasks";
}

bool isTaskState(const QJsonObject &object, const QString &application)
{
    const QString name = kube::stringAt(object, "metadata.name");
    return kube::stringAt(object, "kind") == u"ConfigMap" &&
           (name == gitStateName(application) || name == taskStateName({.name = application}));
}

Result<api::AutomationDefinition> automationOf(const api::AppTask &task)
{
    api::AutomationDefinition definition{
        .name = automationNameOf({task.ns, task.name, task.task}),
        .arguments = {task.ns, task.name},
        .schedule = task.schedule,
        .timeoutSeconds = task.timeoutSeconds};
    if (task.task == kUpdateTask && task.command.isEmpty()) {
        QD_TRY(require(
            task.windowMinutes >= 1 && task.windowMinutes <= kMaxWindowMinutes,
            "The window must be from 1 to 1440 minutes"));
        QD_TRY(require(task.backup || !task.restore, "Restoring the data needs a backup"));
        definition.file = kUpdaterFile;
        definition.arguments << (task.restore  ? "restore"
                                 : task.backup ? "backup"
                                               : "none")
                             << QString::number(task.windowMinutes) << task.services;
        return definition;
    }
    QD_TRY(require(
        matchesWhole(task.task, "[a-z0-9][a-z0-9-]{0,39}") && task.task != kGitTask &&
            task.task != kUpdateTask,
        "Invalid task name; expected up to 40 of a-z, 0-9 and -, other than git and update"));
    QD_TRY(require(task.services.size() == 1, "Choose one service"));
    QD_TRY(require(!task.command.value(0).isEmpty(), "Enter a command"));
    definition.file = kCommandFile;
    definition.arguments << task.task << task.services << task.command;
    return definition;
}

Result<api::AutomationDefinition> automationOf(const api::AppRepository &repository)
{
    const bool isSsh = sshServerOf(repository.repository).has_value();
    QD_TRY(require(
        isSsh || matchesWhole(repository.repository, "https?://[^?#]+"),
        "Enter the repository's http, https or SSH URL, without ? or #"));
    QD_TRY(require(isSsh || repository.fingerprint.isEmpty(), "A fingerprint needs an SSH URL"));
    QD_TRY(require(
        matchesWhole(repository.fingerprint, "(SHA256:[A-Za-z0-9+/]{43})?"),
        "Invalid fingerprint; expected SHA256: and 43 characters, as ssh-keygen -l prints it"));
    api::AutomationDefinition definition{
        .name = automationNameOf({repository.ns, repository.name, kGitTask}),
        .file = kFollowerFile,
        .arguments = {repository.ns, repository.name, repository.path, repository.fingerprint},
        .schedule = repository.schedule.isEmpty() ? "*:0/5" : repository.schedule,
        .git = repository.repository,
        .gitRef = repository.ref};
    if (!repository.secret.isEmpty())
        definition.secrets += repository.ns + u'/' + repository.secret;
    return definition;
}

std::optional<api::AppTask> taskOf(const api::AutomationDefinition &definition)
{
    const QStringList &words = definition.arguments;
    api::AppTask task{words.value(0), words.value(1), kGitTask, definition.schedule};
    task.timeoutSeconds = definition.timeoutSeconds;
    if (definition.file == kUpdaterFile) {
        task.task = kUpdateTask;
        task.backup = words.value(2) != u"none";
        task.restore = words.value(2) == u"restore";
        task.windowMinutes = words.value(3).toInt();
        task.services = words.mid(4);
    } else if (definition.file == kCommandFile) {
        task.task = words.value(2);
        task.services = words.mid(3, 1);
        task.command = words.mid(4);
    } else if (definition.file != kFollowerFile) {
        return std::nullopt;
    }
    return task;
}

api::AppRepository repositoryOf(const api::AutomationDefinition &follower)
{
    return {
        .ns = follower.arguments.value(0),
        .name = follower.arguments.value(1),
        .repository = follower.git,
        .ref = follower.gitRef,
        .path = follower.arguments.value(2),
        .schedule = follower.schedule,
        .secret = follower.secrets.value(0).section(u'/', 1),
        .fingerprint = follower.arguments.value(3)};
}

} // namespace qd::applications
