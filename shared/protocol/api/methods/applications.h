// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/trash.h"
#include "shared/protocol/model/application_record.h"
#include "shared/protocol/model/automation.h"
#include "shared/protocol/model/backup.h"

/// Each method touches only the namespace `ns`, so users who are confined to it can call it too.
namespace qd::api {

struct AppName {
    QString ns;
    QString name;
    QD_FIELDS(ns, name)
};

struct AppVolumes {
    QString ns;
    QStringList claims;
    QString id = {};                   ///< of the backup to restore
    std::optional<bool> confined = {}; ///< a backup counts as a confined user's, whoever calls
    /// Only from an agent: names the restore, so that a repeated request does not restore again.
    std::optional<QString> restore = {};
    std::optional<bool> held = {}; ///< later backups do not expire this one for 7 days
    QD_FIELDS(ns, claims, id, confined, restore, held)
};

/// The tag of a container's image. The digests are those of manifests.
struct AppImage {
    QString container;
    QString image;        ///< as in the workload
    QString current = {}; ///< empty: unknown
    QString latest = {};
    QString error = {};
    QD_FIELDS(container, image, current, latest, error)
};

struct AppRepository {
    QString ns;
    QString name;
    QString repository; ///< empty: none
    QString ref = {};
    QString path = {};        ///< of a Compose file, a manifest or a directory
    QString schedule = {};    ///< empty: every 5 minutes
    QString secret = {};      ///< with GIT_USERNAME, GIT_PASSWORD and Compose's variables
    QString error = {};       ///< of the last run
    QString fingerprint = {}; ///< of an SSH server's host key: "SHA256:..."
    QD_FIELDS(ns, name, repository, ref, path, schedule, secret, error, fingerprint)
};

struct AppTaskName {
    QString ns;
    QString name;
    QString task; ///< "git", "update", or the name of a command
    QD_FIELDS(ns, name, task)
};

/// What the cluster does for an application on a schedule.
struct AppTask {
    QString ns;
    QString name;
    QString task;              ///< as in AppTaskName
    QString schedule = {};     ///< a calendar event; empty: remove the task
    QStringList services = {}; ///< one for a command; for "update", empty means all
    QStringList command = {};
    int timeoutSeconds = 0; ///< 0: an hour
    int windowMinutes = 0;  ///< of "update": how late it may start
    bool backup = false;    ///< "update" backs up first
    bool restore = false;   ///< and its rollback restores that backup
    QD_FIELDS(
        ns, name, task, schedule, services, command, timeoutSeconds, windowMinutes, backup, restore)
};

struct AppTaskStatus {
    AppTask settings;
    Automation automation;
    QList<AutomationRun> runs; ///< oldest first; only if the request names the task
    QD_FIELDS(settings, automation, runs)
};

struct AppUndelete {
    QString ns;
    QString name;         ///< the ID that app.deleted gives
    bool replace = false; ///< as in trash.restore
    QD_FIELDS(ns, name, replace)
};

inline constexpr Collection<ApplicationRecord> kApplications{
    "applications", "key", "The applications' records, with their tasks and running orders."};
inline constexpr Method<AppVolumes, Backup> kAppBackup{
    "app.backup", Access::Operator, "Back up only these claims."};
inline constexpr Method<AppVolumes, Backup> kAppRestore{
    "app.restore", Access::Operator, "Replace the data of these claims with that of a backup."};
inline constexpr Method<AppVolumes, Backup> kNodeAppBackup{
    "nodeapp.backup", Access::Node, "As app.backup, for a deployment."};
inline constexpr Method<AppVolumes, Backup> kNodeAppRestore{
    "nodeapp.restore", Access::Node, "As app.restore, for a deployment."};
inline constexpr Method<AppName, Items<TrashEntry>> kAppDeleted{
    "app.deleted", Access::Operator, "List the deleted applications of one namespace, or all.",
    Effect::Read};
inline constexpr Method<AppUndelete, TrashRestored> kAppUndelete{
    "app.undelete", Access::Operator, "Restore a deleted application, by its ID in the trash."};
inline constexpr Method<AppName, Items<AppImage>> kAppImages{
    "app.images", Access::Operator, "Look for newer images of the workload KIND/NAME."};
inline constexpr Method<AppRepository, void> kAppFollow{
    "app.follow", Access::Operator, "Deploy each new commit of a Git repository, or stop that."};
inline constexpr Method<AppName, AppRepository> kAppRepository{
    "app.repository", Access::Viewer, "Get the Git repository that an application follows."};
inline constexpr Method<AppTask, void> kAppSchedule{
    "app.schedule", Access::Operator,
    "Update images or run a command on a schedule, or stop that."};
inline constexpr Method<AppTaskName, Items<AppTaskStatus>> kAppTasks{
    "app.tasks", Access::Viewer, "List an application's tasks, or get one with its runs."};
inline constexpr Method<AppTaskName, AutomationRun> kAppTrigger{
    "app.trigger", Access::Operator, "Run a task of an application now."};

} // namespace qd::api
