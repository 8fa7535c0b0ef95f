// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/agent_target.h"

#include "agent/cluster/control/peers.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/kube/server/handlers.h"
#include "agent/operations/deployments/databases.h"
#include "agent/operations/deployments/service.h"
#include "agent/operations/deployments/upgrade_pod.h"
#include "agent/operations/ingress/service.h"
#include "agent/operations/volumes/engine/replacement_plan.h"
#include "agent/operations/volumes/engine/target_choice.h"
#include "agent/operations/volumes/replacements.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/image_pins.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/deployment/claims.h"

#include <QJsonDocument>

namespace qd::deployments {

using namespace kube;

namespace {

constexpr int kPullDeadlineMs = 1'800'000;
constexpr int kLogDeadlineMs = 5'000;
/// For a pod that can run anywhere. Elsewhere it pulls an image that is known to exist.
constexpr qsizetype kMinPullNodes = 3;

/// The nodes that the new pods are likely to get, those of the old pods first.
QList<ObjectPtr> nodesFor(const State &state, const QJsonObject &pod, const deploy::ImageNeed &need)
{
    QString home;
    for (const Key &key : kinds::claimsOf(pod)) {
        const ObjectPtr claim = state.find(key);
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        if (volume && home.isEmpty())
            home = kinds::managingNodeOf(*volume);
    }
    const auto constraints = scheduling::NodeConstraints::of(objectAt(pod, "spec"));
    QList<ObjectPtr> used;
    QList<ObjectPtr> others;
    for (const auto &[key, node] : state.all(Kind::Node)) {
        const auto traits = scheduling::NodeTraits::of(node->json);
        if (!volumes::reachableNode(state, key.name) || !constraints.selects(traits))
            continue;
        if (need.nodes.contains(key.name) || key.name == home)
            used += node;
        else if (home.isEmpty() && constraints.canSchedule(traits))
            others += node;
    }
    if (stringAt(need.workload, "kind") == u"DaemonSet")
        return used + others;
    return (used + others).mid(0, used.isEmpty() ? 1 : std::max(used.size(), kMinPullNodes));
}

/// The node has retried what was worth it, unless it was lost itself.
Error finalUnlessLost(Error error)
{
    const bool isLost =
        QList{
            code::unreachable, code::nodeUnreachable, code::noLeader, code::unknownOutcome,
            code::cancelled}
            .contains(error.code);
    return isLost ? error : deploy::withoutRetry(std::move(error));
}

deploy::DataCopy
describeCopy(const State &state, const api::AppVolumes &request, const Backup &backup)
{
    deploy::DataCopy copy{backup.id, {}, request.id.isEmpty() ? QString() : backup.message};
    for (const QString &claim : request.claims) {
        const ObjectPtr found = state.find({kinds::kClaim, request.ns, claim});
        const ObjectPtr volume = found ? kinds::boundVolumeOf(state, *found) : nullptr;
        if (!backup.volumes.contains(request.ns + u'/' + claim))
            copy.warnings += "Backups exclude the volume " + claim;
        else if (volume && request.restore)
            copy.restoreId = annotationOf(volume->json, volumes::kReplacedAnnotation);
    }
    if (backup.state == u"inconsistent")
        copy.warnings += "The backup " + backup.id + " may be inconsistent";
    return copy;
}

} // namespace

Task<QJsonObject>
routeStatus(const operations::Features *all, QString ns, QString restricted, QString probed)
{
    const deploy::RouteQuery query{
        ns, restricted.split(u',', Qt::SkipEmptyParts), probed.split(u',', Qt::SkipEmptyParts)};
    QD_CO_TRY_ASSIGN(faults, co_await ingress::routeFaultsOf(all, query));
    co_return QJsonObject{{"routes", api::toMap(*faults).toJsonObject()}};
}

void AgentTarget::startWatching()
{
    const auto note = [this](const Change &change) {
        if (change.kind() != Kind::Event && change.object().key.ns == m_setup.plan.application.ns)
            noteChange();
    };
    QObject::connect(&m_setup.context.kubernetes.cache, &Cache::changed, &m_receiver, note);
    noteChange(); // one may have preceded this
}

Task<server::User> AgentTarget::authorize(rbac::Action action)
{
    QD_CO_TRY_ASSIGN(user, co_await m_setup.authors.verify(m_setup.author));
    if (!server::isAllowed(state(), *user, action))
        co_return fail(rbac::refusalOf(user->name, action));
    co_return user;
}

Task<server::User> AgentTarget::authorize(const char *verb, const char *resource, const QString &ns)
{
    return authorize({verb, {}, resource, {}, ns});
}

void AgentTarget::audit(
    const server::User &user, const QString &action, QStringList target, int status) const
{
    target.removeAll(QString());
    const QString path = target.join(u'/').left(http::kMaxChangeTarget);
    if (m_setup.authors.audit)
        m_setup.authors.audit(
            {user.auditName, "kubernetes", action, path, status, user.certificate});
}

Task<QJsonObject> AgentTarget::send(Request request)
{
    using http::Method;
    static const QHash<QByteArray, Method> methods{
        {"GET", Method::Get},
        {"POST", Method::Post},
        {"PUT", Method::Put},
        {"PATCH", Method::Patch},
        {"DELETE", Method::Delete}};
    if (request.path.startsWith(deploy::kDeploymentsPath)) {
        QD_CO_TRY_ASSIGN(reader, co_await m_setup.authors.verify(m_setup.author));
        const StringMap asked(
            std::map<QString, QString>(request.query.cbegin(), request.query.cend()));
        if (asked.contains("probed"))
            co_return co_await routeStatus(
                &m_setup.context.features, m_setup.plan.application.ns, asked["restricted"],
                asked["probed"]);
        co_return m_setup.status(*reader, !request.query.isEmpty());
    }
    const Context &context = m_setup.context.kubernetes;
    const auto call = std::make_shared<server::Call>(http::Request(), http::Answer());
    call->method = methods.value(request.method);
    call->body = toCompactJson(request.body);
    call->headers.emplace_back("Content-Type", request.contentType);
    const bool reads = call->method == Method::Get;
    const auto has = [&request](const QString &name) {
        return std::ranges::count(request.query, name, &std::pair<QString, QString>::first) > 0;
    };
    if (reads && !has("continue")) // what is decided from it is confirmed
        request.query.emplaceBack("resourceVersion", "0");
    else if (!reads && !has("dryRun"))
        QD_CO_TRY(co_await m_setup.confirm());
    for (const auto &[name, value] : std::as_const(request.query))
        QD_CO_TRY(call->query.add(name.toUtf8() + '=' + value.toUtf8().toPercentEncoding()));
    const QStringList path = request.path.mid(1).split(u'/');
    if (!server::isResourcePath(path)) {
        QD_CO_TRY_ASSIGN(document, co_await server::serveDocument(context, call, path));
        co_return parseJsonObject(document->body);
    }
    QD_CO_TRY_ASSIGN(route, server::parseRoute(call->method, path, false, &state()));
    if (route->resource->endpoint != server::Endpoint::Object &&
        route->resource->endpoint != server::Endpoint::Alias)
        co_return fail(server::methodNotAllowedError());
    const rbac::Action action = server::actionOf(*route, {});
    QD_CO_TRY_ASSIGN(user, co_await m_setup.authors.verify(m_setup.author));
    call->route = *route;
    call->user = *user;
    const auto handler = reads                            ? server::serveRead
                         : call->method == Method::Delete ? server::serveDelete
                                                          : server::serveWrite;
    Result<http::Response> response = fail(rbac::refusalOf(user->name, action));
    if (server::isAllowed(state(), *user, action))
        response = co_await handler(context, call);
    if (!reads && !call->isDryRun)
        audit(
            *user, action.resource + u'.' + action.verb, {route->ns, call->route.name},
            response ? response->status : httpCodeOf(response.error()));
    QD_CO_TRY(response);
    co_return parseJsonObject(response->body);
}

Task<QByteArray> AgentTarget::readLog(QJsonObject pod, QString container, bool previous)
{
    // Whoever may read the logs of the application's namespace sees the record.
    if (namespaceOf(pod) != m_setup.plan.application.ns)
        co_return fail(code::denied, "The pod is in another namespace");
    QD_CO_TRY(co_await authorize("get", "pods/log", namespaceOf(pod)));
    const ObjectPtr node = volumes::reachableNode(state(), stringAt(pod, "spec.nodeName"));
    if (!node)
        co_return fail(code::nodeUnreachable, "Its node is down");
    const api::LogTailRequest request{stringAt(pod, "metadata.uid"), container, previous};
    auto reading = control::callPeer(
        control::NodeLookup(m_setup.context.agent), scheduling::machineIdOf(node->json),
        api::kNodeDeploymentLog, request, kLogDeadlineMs);
    QD_CO_TRY_ASSIGN(tail, co_await reading);
    co_return tail->text;
}

Task<QJsonObject> AgentTarget::planned(QJsonObject reference)
{
    for (const deploy::Change &change : std::as_const(m_setup.plan.changes)) {
        if (deploy::isWrite(change) &&
            deploy::identityOf(change.object, m_setup.plan.application.ns) ==
                deploy::identityOf(reference))
            co_return change.action == deploy::Change::Delete ? QJsonObject() : change.object;
    }
    co_return co_await find(reference);
}

Task<QList<api::RegistryAuth>> AgentTarget::credentialsOf(QJsonObject pod)
{
    const QString ns = namespaceOf(pod);
    if (arrayAt(pod, "spec.imagePullSecrets").isEmpty()) {
        const QString name = valueAt(pod, "spec.serviceAccountName").toString("default");
        QD_CO_TRY_ASSIGN(
            account, co_await planned(deploy::referenceTo("ServiceAccount", ns, name)));
        setAt(pod, "spec.imagePullSecrets", arrayAt(*account, "imagePullSecrets"));
    }
    State secrets;
    const QList<QJsonObject> names = objectsAt(pod, "spec.imagePullSecrets");
    for (const QJsonObject &name : names) {
        QJsonObject secret = deploy::referenceTo("Secret", ns, stringAt(name, "name"));
        QD_CO_TRY_ASSIGN(source, co_await planned(secret));
        secret.insert(u"data", objectAt(*source, "data"));
        const StringMap texts = stringMapAt(*source, "stringData");
        for (auto text = texts.begin(); text != texts.end(); ++text)
            setEntry(secret, "data", text.key(), QString::fromLatin1(text->toUtf8().toBase64()));
        secrets.put(makeObject(Kind::Secret, secret, 0));
    }
    QList<api::RegistryAuth> auths;
    for (const auto &[registry, auth] : kubelet::pullCredentials({secrets, pod, {}, {}}))
        auths.append({registry, auth});
    co_return auths;
}

Task<deploy::ImagePins> AgentTarget::pull(deploy::ImageNeed need)
{
    QJsonObject pod = deploy::podOf(need.workload);
    setAt(pod, "metadata.namespace", namespaceOf(need.workload));
    QD_CO_TRY(co_await authorize("create", "pods", namespaceOf(pod)));
    QD_CO_TRY_ASSIGN(auths, co_await credentialsOf(pod));
    api::PinRequest request{need.image, need.policy, need.pin, need.isExact, need.previous, *auths};
    request.followsPull = need.restarts;
    const auto pullOn = [&](const ObjectPtr &node) {
        return control::callPeer(
            control::NodeLookup(m_setup.context.agent), scheduling::machineIdOf(node->json),
            api::kNodeDeploymentPull, request, kPullDeadlineMs);
    };
    QList<ObjectPtr> nodes = nodesFor(state(), pod, need);
    if (nodes.isEmpty())
        co_return fail(code::unsupported, "no node can run " + deploy::nameOf(need.workload));
    const ObjectPtr firstNode = nodes.takeFirst();
    const auto first = co_await pullOn(firstNode);
    if (!first)
        co_return fail(finalUnlessLost(first.error()));
    if (need.restarts || !isSameImage(first->pin, need.previous)) {
        request.pin = first->pin; // the tag may move meanwhile
        request.isExact = first->pin.contains(u' ');
        request.policy.replace("Always", "IfNotPresent");
        std::vector<Task<api::PinReply>> pulls;
        std::ranges::transform(nodes, std::back_inserter(pulls), pullOn);
        auto all = runAll(std::move(pulls));
        const auto results = co_await all;
        for (qsizetype index = 0; index < nodes.size(); ++index) {
            if (const auto &each = results->at(index); !each)
                co_return fail(finalUnlessLost(each.error().during(nodes[index]->key.name)));
        }
    }
    co_return deploy::ImagePins{first->pin, first->previous};
}

Task<server::User> AgentTarget::authorizeData()
{
    QD_CO_TRY(co_await authorize("create", "pods", m_setup.plan.application.ns));
    co_return co_await authorize("create", "secrets", m_setup.plan.application.ns);
}

Task<deploy::DataCopy> AgentTarget::backUp(QStringList claims)
{
    return copyData(std::move(claims), {}, {});
}

Task<> AgentTarget::checkData(deploy::DataPoint data)
{
    const deploy::Application &app = m_setup.plan.application;
    QD_CO_TRY_ASSIGN(user, co_await authorizeData());
    co_return co_await m_setup.saved.check(scopeOf(*user, app.ns, app.name), data);
}

Task<> AgentTarget::markDirectories(QString restoreId, QStringList directories)
{
    if (directories.isEmpty())
        co_return {};
    const deploy::Plan &plan = m_setup.plan;
    const deploy::Application app{plan.application.ns, plan.application.name};
    QD_CO_TRY_ASSIGN(writer, co_await find(deploy::encodeRevision(app, plan.baseRevision)));
    if (writer->isEmpty()) // an application from kubectl has no revisions
        co_return {};

    const QJsonDocument list(QJsonArray::fromStringList(directories));
    QJsonObject patch = deploy::referenceTo(*writer);
    setEntry(
        patch, "metadata.annotations", deploy::kDirectoriesPrefix + restoreId,
        QString::fromUtf8(list.toJson(QJsonDocument::Compact)));
    QD_CO_TRY(co_await write(Merge, patch));
    co_return {};
}

Task<deploy::DataCopy> AgentTarget::restore(deploy::DataPoint data, QString id)
{
    const deploy::Application &app = m_setup.plan.application;
    if (data.kind == deploy::data::kBackup)
        co_return co_await copyData(data.claims, data.id, id);
    QD_CO_TRY(co_await m_setup.confirm());
    QD_CO_TRY_ASSIGN(user, co_await authorizeData());
    SavedData::Scope scope = scopeOf(*user, app.ns, app.name);
    for (const QJsonObject &object : app.objects)
        scope.workloads +=
            deploy::podOf(object).isEmpty() ? QString() : stringAt(object, "metadata.name");
    QD_CO_TRY(co_await markDirectories(id, m_setup.saved.directoriesOf(scope, data.id)));
    auto restored = co_await m_setup.saved.restore(scope, data, id);
    audit(*user, "trash.restore", {app.ns, data.id}, restored ? 200 : httpCodeOf(restored.error()));
    co_return restored;
}

Task<deploy::DatabaseUpgrade> AgentTarget::checkDatabase(deploy::DatabaseNeed need)
{
    const deploy::Application &app = m_setup.plan.application;
    if (namespaceOf(need.change.object) != app.ns)
        co_return deploy::DatabaseUpgrade();
    const auto user = co_await authorizeData();
    if (!user)
        co_return withoutSurvey(need, user.error());
    const QStringList directories =
        m_setup.saved.directoriesOf(scopeOf(*user, app.ns, app.name), need.options.restoreFrom);
    co_return co_await surveyDatabase(m_setup.context, app, need, directories);
}

Task<>
AgentTarget::switchToUpgraded(deploy::DatabaseUpgrade upgrade, QString id, QString deploymentId)
{
    const QString ns = m_setup.plan.application.ns;
    QD_CO_TRY(co_await m_setup.confirm());
    QD_CO_TRY_ASSIGN(user, co_await authorizeData());
    QD_CO_TRY_ASSIGN(pod, parseJsonObject(upgrade.pod.toUtf8()));
    const auto &objects = m_setup.plan.application.objects;
    const QStringList directories =
        deploy::upgradedDirectories(objects, upgrade.claim, dataPathsOf(*pod));
    QD_CO_TRY(co_await markDirectories(id, directories));
    auto replacing =
        replaceWithUpgraded(m_setup.context, ns, upgrade, id, kOrderRoot + deploymentId);
    const auto replaced = co_await replacing;
    const bool isLoad = upgrade.podName == deploy::loadPodNameOf(upgrade.subject, deploymentId);
    audit(
        *user, isLoad ? "app.load" : "app.upgrade", {ns, upgrade.claim},
        replaced ? 200 : httpCodeOf(replaced.error()));
    co_return replaced ? replaced : fail(finalUnlessLost(replaced.error()));
}

Task<deploy::DataCopy> AgentTarget::copyData(QStringList claims, QString backup, QString restoreId)
{
    api::AppVolumes request{m_setup.plan.application.ns, claims, backup};
    if (!restoreId.isEmpty())
        request.restore = restoreId;
    QD_CO_TRY(co_await m_setup.confirm());
    QD_CO_TRY_ASSIGN(user, co_await authorizeData());
    if (user->name.startsWith(rbac::kAccountPrefix))
        request.confined = true;
    const control::NodeLookup nodes(m_setup.context.agent);
    auto copying = control::callPeer(
        nodes, nodes.self(), backup.isEmpty() ? api::kNodeAppBackup : api::kNodeAppRestore, request,
        control::kNoDeadline);
    const auto copied = co_await copying;
    audit(
        *user, backup.isEmpty() ? "app.backup" : "app.restore", {request.ns},
        copied ? 200 : httpCodeOf(copied.error()));
    if (copied)
        co_return describeCopy(state(), request, *copied);
    // A repetition awaits the restore that continues.
    const bool isBusy = copied.error().text().contains(u"Another operation is in progress") ||
                        copied.error().text().contains(volumes::kRestoreContinues);
    co_return fail(
        isBusy ? Error(copied.error()).as(code::unreachable) : finalUnlessLost(copied.error()));
}

} // namespace qd::deployments
