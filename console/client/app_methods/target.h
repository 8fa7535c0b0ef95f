// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/consent.h"
#include "console/client/app_methods/applications.h"
#include "console/client/app_methods/grouping.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/session/calls.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/unknown_method.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/history.h"

/// What the operations share. Only this library includes it.
namespace qd::applications {

/// One request, and the application that it names.
struct Target : Context {
    static constexpr int kReadMs = 30'000;
    static constexpr int kStaleReadMs = 700;
    static constexpr int kTransferMs = 3'600'000;

    kubeclient::Client client;
    Selection selection;
    QString ns = {};
    QString name = {};
    Grouping grouping = {};
    Group group = {};
    QStringList warnings = {};
    /// The operation only reads, and there is no quorum. It does not wait for what needs one.
    bool readsStale = false;

    QString key() const { return ns + u'/' + name; }
    QString givenName() const { return selection.name.value_or(QString()); }
    bool waits() const { return selection.waits; }
    int timeoutSeconds() const { return selection.timeoutSeconds; }
    /// `ns`, or else those of the user. An empty one stands for all.
    QStringList namespaces() const;
    /// The workloads that the request names, or all.
    Result<Objects> services() const;
    Result<QJsonObject> onlyService() const;
    Objects objectsOf(QStringView kind) const;
    /// From the caller's `consent`, or else from the request's `yes`.
    Result<void> requireConsent(const session::Losses &losses, bool yes) const
    {
        return consent ? consent(losses)
                       : session::requireConsent(losses, yes, session::ConsentBy::Option);
    }

    template <class Request, class Reply>
    Task<Reply> call(
        const api::Method<Request, Reply> &method, const Request &fields = {},
        int deadlineMs = kReadMs) const
    {
        if (readsStale)
            deadlineMs = kStaleReadMs;
        return fromFuture(session::call(session, method, fields, {.deadlineMs = deadlineMs}));
    }
    /// Turns an error into a warning, unless the server simply lacks the feature.
    template <class T>
    T orWarn(const Result<T> &result)
    {
        if (!result && result.error().code != code::unsupported &&
            !rpc::isUnknownMethod(result.error()))
            warnings += result.error().text();
        return result.value_or(T());
    }
};

inline QJsonObject messageOf(const QString &text)
{
    return {{"message", text}};
}
/// The revision to which this one has returned automatically; otherwise 0.
inline int undoneTo(const deploy::Revision &revision)
{
    return revision.application.note.section(QLatin1String("Automatic rollback to "), 1).toInt();
}
kube::Resource resourceNamed(const QString &kind);
/// Fills `grouping`.
Task<> readGroups(Target *target);
/// Also sets `ns` and `group`.
Task<> findApplication(Target *target);
/// Newest first.
Task<QList<deploy::Revision>> readRevisions(const Target *target);
QStringList boundClaimsOf(const Target &target);
/// What the application writes outside its own volumes.
QStringList unsavedDataWarnings(const Target &target);
/// Those that have a volume of the application, newest first, with only its claims' names.
Task<QList<Backup>> readBackups(const Target *target);
Task<deploy::Past> readPast(const Target *target);

// commands.cpp
/// With the request's options, for these workloads.
deploy::Command commandFor(const Target &target, const QString &action, const Objects &workloads);
/// Has the cluster carry it out, and follows it. A failure is an error. If the request does not
/// wait, the result may be a deployment that is still running.
Task<deploy::Deployment> carryOut(Target *target, deploy::Command command);
/// The same for a plan that this client has made.
Task<deploy::Deployment>
carryOut(Target *target, definition::Proposal proposal, deploy::Options options);
QJsonObject replyOf(const Target &target, const deploy::Deployment &deployment);
/// Returns at once if the request does not wait.
Task<> awaitHealthy(const Target *target, Objects workloads);

// describe.cpp
Response list(Target *target, NamespaceRequest request);
Response show(Target *target, ShowRequest request);
Response history(Target *target, NamedRequest request);
// reach.cpp
Task<QJsonArray> reachRows(const Target *target, Objects workloads);
/// The service whose network the workload uses, which is usually itself.
QString networkOwnerOf(const QJsonObject &workload);
// running.cpp
Response restart(Target *target, RunRequest request);
Response stop(Target *target, RunRequest request);
Response start(Target *target, RunRequest request);
Response scale(Target *target, ScaleRequest request);
Response checkImages(Target *target, NamedRequest request);
Response watchImages(Target *target, WatchRequest request);
// changes.cpp
Response setVariables(Target *target, EnvRequest request);
Response setDomain(Target *target, DomainRequest request);
Response connectClient(Target *target, ConnectRequest request);
Response resetSettings(Target *target, ResetRequest request);
/// So that later deployments keep them.
Task<> recordReplicas(Target *target, QString service, qint64 replicas);
Response update(Target *target, UpdateRequest request);
// going_back.cpp
Response rollBack(Target *target, RollbackRequest request);
Response restore(Target *target, RestoreRequest request);
Response timeline(Target *target, NamedRequest request);
Response revert(Target *target, RevertRequest request);
// dumps.cpp
Response dump(Target *target, DumpRequest request);
// load.cpp
Response load(Target *target, LoadRequest request);
// log_tail.cpp
Response lastLines(Target *target, LogsRequest request);
// data.cpp
Response backUp(Target *target, NamedRequest request);
Response backups(Target *target, NamedRequest request);
Response removeApplication(Target *target, RemoveRequest request);
Response deleted(Target *target, NamespaceRequest request);
Response undelete(Target *target, UndeleteRequest request);

} // namespace qd::applications
