// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_methods/requests.h"
#include "console/client/app_orders/deploy.h"

#include <QFile>
#include <span>

/// The methods for applications that the console, qdctl and scripts share. README.md lists the
/// replies.
namespace qd::applications {

struct Context {
    /// A cluster or a kubeconfig context. It must outlive the task.
    session::Client &session;
    deploy::Progress progress = {};
    /// What helm runs as, if `session` only wraps it.
    session::Client *direct = nullptr;
    /// Takes a dump that names no file.
    std::function<Result<void>(const QByteArray &)> output = {};
    /// An open, regular file that a load reads in place of the one that its request names.
    QFile *input = nullptr;
    /// Asks for consent to these losses. Without it, the request's `yes` decides.
    std::function<Result<void>(const QStringList &losses)> consent = {};
};

struct Target;
using Response = Task<QJsonObject>;

/// What the members with these names mean in every request.
struct Selection {
    std::optional<QString> name;
    QString ns;
    QStringList services;
    bool waits = true;
    int timeoutSeconds = kDefaultTimeout;

    template <class Request>
    static Selection of(const Request &request);
};

/// The part of a method that does not depend on the type of its request.
struct Operation {
    enum Effect { Read, Change };
    enum Subject { Deployed, Any }; ///< whether the application has to exist

    const char *name;
    Effect effect;
    Subject subject;
    api::Schema (*schema)();
    Response (*callWithJson)(
        const Context &context, const Operation &method, const QJsonObject &request);

    bool isChange() const { return effect == Change; }
    Response
    invoke(Context context, Selection selection, std::function<Response(Target *)> run) const;
};

template <class Request>
struct Method : Operation {
    using Handler = Response (*)(Target *, Request);

    constexpr Method(const char *name, Effect effect, Subject subject, Handler run)
        : Operation{name, effect, subject, &api::Wire<Request>::schema, &decodeAndCall}
        , handler(run)
    {
    }

    Response operator()(const Context &context, const Request &request) const
    {
        return invoke(context, Selection::of(request), [run = handler, request](Target *target) {
            return run(target, request);
        });
    }

    Handler handler;

private:
    static Response
    decodeAndCall(const Context &context, const Operation &method, const QJsonObject &json)
    {
        // callByName() has checked the fields against the schema.
        const auto request = api::fromCbor<Request>(QCborMap::fromJsonObject(json));
        return static_cast<const Method &>(method)(context, request.value());
    }
};

extern const Method<NamespaceRequest> kList;
extern const Method<ShowRequest> kShow;
extern const Method<NamedRequest> kHistory;
extern const Method<NamedRequest> kTimeline;
extern const Method<LogsRequest> kLogs;
extern const Method<RevertRequest> kRevert;
extern const Method<RunRequest> kRestart;
extern const Method<RunRequest> kStop;
extern const Method<RunRequest> kStart;
extern const Method<ScaleRequest> kScale;
extern const Method<NamedRequest> kCheck;
extern const Method<WatchRequest> kWatch;
extern const Method<EnvRequest> kEnv;
extern const Method<DomainRequest> kDomain;
extern const Method<ConnectRequest> kConnect;
extern const Method<ResetRequest> kReset;
extern const Method<UpdateRequest> kUpdate;
extern const Method<RollbackRequest> kRollback;
extern const Method<NamedRequest> kBackup;
extern const Method<NamedRequest> kBackups;
extern const Method<RestoreRequest> kRestore;
extern const Method<DumpRequest> kDump;
extern const Method<LoadRequest> kLoad;
extern const Method<RemoveRequest> kRemove;
extern const Method<NamespaceRequest> kDeleted;
extern const Method<UndeleteRequest> kUndelete;
extern const Method<FollowRequest> kFollow;
extern const Method<ReplaceRequest> kDeployKey;
extern const Method<WebhookRequest> kWebhook;
extern const Method<AutoUpdateRequest> kAutoUpdate;
extern const Method<ScheduleRequest> kSchedule;
extern const Method<TaskRequest> kUnschedule;
extern const Method<NamedRequest> kTasks;
extern const Method<TaskRequest> kRuns;
extern const Method<TriggerRequest> kTrigger;
extern const Method<NamedRequest> kUnfollow;

std::span<const Operation *const> operations();
/// For QML, scripts and the command line, whose requests are JSON. It refuses what the method's
/// declaration does not have.
Response callByName(Context context, QString method, QJsonObject request);
/// The part of callByName() that needs no cluster. Returns the request by its members' names.
Result<QJsonObject> checkRequest(const Operation &method, const QJsonObject &request);

template <class Request>
Selection Selection::of(const Request &request)
{
    Selection selection;
    if constexpr (requires { request.name; })
        selection.name = request.name;
    if constexpr (requires { request.ns; })
        selection.ns = request.ns;
    if constexpr (requires { request.services; })
        selection.services = request.services;
    if constexpr (requires { request.service; })
        selection.services = QStringList(int(!request.service.isEmpty()), request.service);
    if constexpr (requires { request.wait; })
        selection.waits = request.wait;
    if constexpr (requires { request.timeout; })
        selection.timeoutSeconds = request.timeout;
    return selection;
}

} // namespace qd::applications
