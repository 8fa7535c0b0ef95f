// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/tasks.h"

#include "console/client/api/quorum_watch.h"
#include "console/client/kube/open_context.h"
#include "shared/formats/kube/labels.h"
#include "shared/options/suggest.h"

namespace qd::applications {
namespace {

constexpr qsizetype kMaxRequestBytes = 256 << 10;

Result<void> checkField(const QString &name, const api::Schema &declared, const QJsonValue &value)
{
    using Kind = api::Schema::Kind;
    const auto isText = [](const QVariant &each) { return each.typeId() == QMetaType::QString; };
    const QString start = "Invalid " + name + "; expected ";
    switch (declared.kind) {
    case Kind::Bool:
        return require(value.isBool(), start + "true or false");
    case Kind::Integer:
        return require(value.toInt(-1) >= 0, start + "a whole number");
    case Kind::List:
        return require(
            value.isArray() && std::ranges::all_of(value.toArray().toVariantList(), isText),
            start + "a list of names");
    case Kind::StringMap:
        return require(
            value.isObject() &&
                std::ranges::all_of(value.toObject().toVariantMap().values(), isText),
            start + "a map of strings");
    default:
        return require(value.isString(), start + "a string");
    }
}

QString unknownApplicationText(const Target &target)
{
    const QString given = target.givenName();
    QStringList names = target.grouping.groups.keys();
    if (!given.contains(u'/')) {
        for (QString &name : names)
            name = name.section(u'/', 1);
    }
    const QString hint = options::didYouMeanName(given, names);
    return "Unknown application \"" + given + u'"' + (hint.isEmpty() ? hint : u'.' + hint);
}

} // namespace

constinit const Method<NamespaceRequest> kList{"list", Operation::Read, Operation::Any, list};
constinit const Method<ShowRequest> kShow{"show", Operation::Read, Operation::Deployed, show};
constinit const Method<NamedRequest> kHistory{
    "history", Operation::Read, Operation::Deployed, history};
constinit const Method<NamedRequest> kTimeline{
    "timeline", Operation::Read, Operation::Deployed, timeline};
constinit const Method<LogsRequest> kLogs{"logs", Operation::Read, Operation::Deployed, lastLines};
constinit const Method<RevertRequest> kRevert{
    "revert", Operation::Change, Operation::Deployed, revert};
constinit const Method<RunRequest> kRestart{
    "restart", Operation::Change, Operation::Deployed, restart};
constinit const Method<RunRequest> kStop{"stop", Operation::Change, Operation::Deployed, stop};
constinit const Method<RunRequest> kStart{"start", Operation::Change, Operation::Deployed, start};
constinit const Method<ScaleRequest> kScale{"scale", Operation::Change, Operation::Deployed, scale};
constinit const Method<NamedRequest> kCheck{
    "check", Operation::Change, Operation::Deployed, checkImages};
constinit const Method<WatchRequest> kWatch{
    "watch", Operation::Change, Operation::Deployed, watchImages};
constinit const Method<EnvRequest> kEnv{
    "env", Operation::Change, Operation::Deployed, setVariables};
constinit const Method<DomainRequest> kDomain{
    "domain", Operation::Change, Operation::Deployed, setDomain};
constinit const Method<ConnectRequest> kConnect{
    "connect", Operation::Change, Operation::Deployed, connectClient};
constinit const Method<ResetRequest> kReset{
    "reset", Operation::Change, Operation::Deployed, resetSettings};
constinit const Method<UpdateRequest> kUpdate{
    "update", Operation::Change, Operation::Deployed, update};
constinit const Method<RollbackRequest> kRollback{
    "rollback", Operation::Change, Operation::Deployed, rollBack};
constinit const Method<NamedRequest> kBackup{
    "backup", Operation::Change, Operation::Deployed, backUp};
constinit const Method<NamedRequest> kBackups{
    "backups", Operation::Read, Operation::Deployed, backups};
constinit const Method<RestoreRequest> kRestore{
    "restore", Operation::Change, Operation::Deployed, restore};
constinit const Method<DumpRequest> kDump{"dump", Operation::Read, Operation::Deployed, dump};
constinit const Method<LoadRequest> kLoad{"load", Operation::Change, Operation::Deployed, load};
constinit const Method<RemoveRequest> kRemove{
    "remove", Operation::Change, Operation::Deployed, removeApplication};
constinit const Method<NamespaceRequest> kDeleted{
    "deleted", Operation::Read, Operation::Any, deleted};
constinit const Method<UndeleteRequest> kUndelete{
    "undelete", Operation::Change, Operation::Any, undelete};
constinit const Method<FollowRequest> kFollow{"follow", Operation::Change, Operation::Any, follow};
constinit const Method<ReplaceRequest> kDeployKey{
    "deploykey", Operation::Change, Operation::Any, deployKey};
constinit const Method<WebhookRequest> kWebhook{
    "webhook", Operation::Change, Operation::Any, webhook};
constinit const Method<AutoUpdateRequest> kAutoUpdate{
    "autoupdate", Operation::Change, Operation::Any, autoUpdate};
constinit const Method<ScheduleRequest> kSchedule{
    "schedule", Operation::Change, Operation::Deployed, scheduleCommand};
constinit const Method<TaskRequest> kUnschedule{
    "unschedule", Operation::Change, Operation::Any, unscheduleTask};
constinit const Method<NamedRequest> kTasks{"tasks", Operation::Read, Operation::Any, listTasks};
constinit const Method<TaskRequest> kRuns{"runs", Operation::Read, Operation::Any, listRuns};
constinit const Method<TriggerRequest> kTrigger{
    "trigger", Operation::Change, Operation::Any, triggerTask};
constinit const Method<NamedRequest> kUnfollow{
    "unfollow", Operation::Change, Operation::Any, unfollow};

Task<> findApplication(Target *target)
{
    target->grouping = {};
    QD_CO_TRY(co_await readGroups(target));
    QStringList keys = target->grouping.groups.keys();
    keys.removeIf([target](const QString &key) {
        return target->ns.isEmpty() ? key.section(u'/', 1) != target->name : key != target->key();
    });
    if (keys.isEmpty())
        co_return fail(code::notFound, unknownApplicationText(*target));
    QD_CO_TRY(require(keys.size() == 1, "Several applications have this name: " + keys.join(", ")));
    target->ns = keys.first().section(u'/', 0, 0);
    target->group = target->grouping.groups.value(keys.first());
    co_return {};
}

QStringList Target::namespaces() const
{
    const QStringList own = kubeclient::namespacesOf(session);
    return ns.isEmpty() && !own.isEmpty() ? own : QStringList(ns);
}

Result<Objects> Target::services() const
{
    QStringList wanted = selection.services;
    for (QString &each : wanted) // as Compose spells it
        each = each.toLower().replace(u'_', u'-');
    QStringList names;
    Objects chosen;
    for (const QJsonObject &object : group.objects) {
        if (podTemplateOf(object).isEmpty())
            continue;
        names += serviceNameOf(object);
        if (wanted.isEmpty() || wanted.contains(names.last()))
            chosen += object;
    }
    QD_TRY(require(!names.isEmpty(), key() + " has no services; deploy it again"));
    for (const QString &each : std::as_const(wanted))
        QD_TRY(require(
            names.contains(each),
            "Unknown service \"" + each + "\". Available: " + names.join(", ")));
    return chosen;
}

Result<QJsonObject> Target::onlyService() const
{
    QD_TRY_ASSIGN(chosen, services());
    QStringList names;
    std::ranges::transform(*chosen, std::back_inserter(names), serviceNameOf);
    QD_TRY(require(names.size() == 1, "Choose one service: " + names.join(", ")));
    return chosen->first();
}

Objects Target::objectsOf(QStringView kind) const
{
    Objects found = group.objects + group.shared;
    found.removeIf([&](const QJsonObject &each) {
        return kube::stringAt(each, "kind") != kind ||
               kube::stringAt(each, "metadata.namespace") != ns;
    });
    return found;
}

std::span<const Operation *const> operations()
{
    static const Operation *const all[] = {
        &kList,    &kShow,      &kHistory, &kTimeline,   &kLogs,     &kRevert,
        &kRestart, &kStop,      &kStart,   &kScale,      &kCheck,    &kWatch,
        &kEnv,     &kDomain,    &kConnect, &kReset,      &kUpdate,   &kRollback,
        &kBackup,  &kBackups,   &kRestore, &kRemove,     &kDeleted,  &kUndelete,
        &kFollow,  &kDeployKey, &kWebhook, &kAutoUpdate, &kSchedule, &kUnschedule,
        &kTasks,   &kRuns,      &kTrigger, &kUnfollow,   &kDump,     &kLoad};
    return all;
}

Response
Operation::invoke(Context context, Selection selection, std::function<Response(Target *)> run) const
{
    Target target{
        context, kubeclient::Client(kubeclient::sessionTransport(context.session)), selection};
    target.readsStale =
        (this == &kShow || this == &kTimeline) &&
        session::stalenessOf(target.session).cause == session::Staleness::Cause::NoQuorum;
    const QString given = selection.name.value_or(QString());
    target.name = given.section(u'/', -1);
    target.ns = given.contains(u'/') ? given.section(u'/', 0, -2) : selection.ns;
    QD_CO_TRY(require(!selection.name || !target.name.isEmpty(), "Name an application"));
    QD_CO_TRY(require(
        kube::isDnsLabel(target.ns) || (target.ns.isEmpty() && given == target.name),
        "Invalid namespace \"" + target.ns + u'"'));
    if (subject == Deployed)
        QD_CO_TRY(co_await findApplication(&target));

    auto reply = co_await run(&target);
    target.warnings.removeDuplicates();
    if (reply)
        reply->insert("warnings", QJsonArray::fromStringList(target.warnings));
    co_return reply;
}

Result<QJsonObject> checkRequest(const Operation &method, const QJsonObject &request)
{
    QD_TRY(require(
        kube::toCompactJson(request).size() <= kMaxRequestBytes, "The request exceeds 256 KiB"));

    const api::Schema schema = method.schema();
    QStringList fields;
    for (const api::Schema &each : schema.children) // no member can have the name of a keyword
        fields += each.field == u"ns" ? "namespace" : each.field;
    QJsonObject members;
    for (const QString &field : request.keys()) {
        QD_TRY(require(
            fields.contains(field),
            "Unknown field \"" + field + "\". Available: " + fields.join(", ")));
        const api::Schema &declared = schema.children.at(fields.indexOf(field));
        QD_TRY(checkField(field, declared, request.value(field)));
        members.insert(declared.field, request.value(field));
    }
    return members;
}

Response callByName(Context context, QString method, QJsonObject request)
{
    const auto found = std::ranges::find_if(
        operations(), [&](const Operation *each) { return method == each->name; });
    QD_CO_TRY(require(found != operations().end(), "Unknown operation \"" + method + u'"'));
    QD_CO_TRY_ASSIGN(members, checkRequest(**found, request));
    co_return co_await (*found)->callWithJson(context, **found, *members);
}

} // namespace qd::applications
