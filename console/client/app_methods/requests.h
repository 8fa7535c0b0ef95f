// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"
#include "shared/protocol/api/wire.h"

/// The requests of the methods in applications.h. Their members are also the fields in scripts.
///
/// `name` is NAMESPACE/NAME, or a name that only one application has. No `services` means all, and
/// `service` may be left out if there is only one. A change waits until it is healthy or has rolled
/// back, for `timeout` seconds, unless `wait` is false.
namespace qd::applications {

inline constexpr int kDefaultTimeout = 600;

struct NamespaceRequest {
    QString ns; ///< "namespace" in JSON; empty: all of the user's
    QD_FIELDS(ns)
};

struct NamedRequest {
    QString name;
    QD_FIELDS(name)
};

struct ShowRequest {
    QString name;
    QString service = {};
    bool reveal = false; ///< the values of secrets
    QD_FIELDS(name, service, reveal)
};

struct LogsRequest {
    QString name;
    QString service = {};
    int tail = 100;
    QD_FIELDS(name, service, tail)
};

struct RevertRequest {
    QString name;
    QString point;
    QString what = "version"; ///< or "both" or "data"
    bool plan = false;        ///< only describes it
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, point, what, plan, timeout)
};

struct RunRequest {
    QString name;
    QStringList services = {};
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, services, wait, timeout)
};

struct ScaleRequest {
    QString name;
    QString service = {};
    std::optional<int> replicas = {};
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, service, replicas, wait, timeout)
};

struct WatchRequest {
    QString name;
    bool enabled = true;
    QD_FIELDS(name, enabled)
};

struct EnvRequest {
    QString name;
    QString service = {};
    kube::StringMap set = {};
    kube::StringMap secrets = {};
    QStringList unset = {};
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, service, set, secrets, unset, wait, timeout)
};

struct DomainRequest {
    QString name;
    QString host;
    QString service = {}; ///< NAME, NAME:PORT or PORT
    kube::StringMap options = {};
    bool remove = false;
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, host, service, options, remove, wait, timeout)
};

struct ConnectRequest {
    QString name;
    QString client;
    QString service = {};
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, client, service, wait, timeout)
};

struct ResetRequest {
    QString name;
    QStringList settings;
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, settings, wait, timeout)
};

struct UpdateRequest {
    QString name;
    QStringList services = {};
    QString image = {};
    bool backup = false;
    bool restore = false;   ///< a rollback restores that backup
    bool upgrade = false;   ///< PostgreSQL's data, for a new major version
    bool keepMajor = false; ///< refuses another major version of any database
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, services, image, backup, restore, upgrade, keepMajor, wait, timeout)
};

/// Without `service`, these two choose the only database.
struct DumpRequest {
    QString name;
    QString file = {}; ///< empty: Context::output
    QString service = {};
    QD_FIELDS(name, file, service)
};

struct LoadRequest {
    QString name;
    QString file;
    QString service = {};
    bool inPlace = false; ///< even if a copy is possible
    bool yes = false;     ///< consents to a load in place
    bool backup = true;   ///< before a load in place
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, file, service, inPlace, yes, backup, timeout)
};

struct RollbackRequest {
    QString name;
    std::optional<int> revision = {}; ///< none: the previous one that worked
    bool restore = false;
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, revision, restore, wait, timeout)
};

struct RestoreRequest {
    QString name;
    QString id = {}; ///< of the backup; empty: the newest consistent one
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, id, wait, timeout)
};

struct RemoveRequest {
    QString name;
    QString data = "keep"; ///< or "volumes" or "all"
    bool wait = true;
    int timeout = kDefaultTimeout;
    bool yes = false; ///< consents to deleting data that the trash does not keep
    QD_FIELDS(name, data, wait, timeout, yes)
};

struct UndeleteRequest {
    QString name;
    bool replace = false;
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, replace, wait, timeout)
};

struct ReplaceRequest {
    QString name;
    bool replace = false;
    QD_FIELDS(name, replace)
};

struct FollowRequest {
    QString name;
    QString repository;
    QString ref = {};
    QString path = {};
    QString schedule = {};
    QString secret = {};
    kube::StringMap secrets = {}; ///< instead of `secret`
    QString fingerprint = {};
    bool wait = false; ///< for the first run
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, repository, ref, path, schedule, secret, secrets, fingerprint, wait, timeout)
};

struct WebhookRequest {
    QString name;
    bool enabled = true;
    bool replace = false;
    QD_FIELDS(name, enabled, replace)
};

struct AutoUpdateRequest {
    QString name;
    bool enabled = true;
    QStringList services = {};
    QString schedule = "04:00";
    int window = 60; ///< in minutes
    bool backup = true;
    bool restore = false;
    QD_FIELDS(name, enabled, services, schedule, window, backup, restore)
};

struct ScheduleRequest {
    QString name;
    QString task;
    QString schedule;
    QString service = {};
    QStringList command = {};
    int timeout = 0; ///< of one run; 0: an hour
    QD_FIELDS(name, task, schedule, service, command, timeout)
};

struct TaskRequest {
    QString name;
    QString task;
    QD_FIELDS(name, task)
};

struct TriggerRequest {
    QString name;
    QString task;
    bool wait = true;
    int timeout = kDefaultTimeout;
    QD_FIELDS(name, task, wait, timeout)
};

} // namespace qd::applications
