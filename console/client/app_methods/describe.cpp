// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/app_methods/git.h"
#include "console/client/app_methods/target.h"
#include "console/client/app_orders/deployment.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/certificates.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/api/methods/kube.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/settings.h"

namespace qd::applications {

using namespace kube;

namespace {

constexpr qsizetype kMaxDiagnosed = 20;

QString healthName(Health health, bool isStopped)
{
    static const QStringList names{"idle", "healthy", "progressing", "degraded", "failing"};
    return isStopped && health == Idle ? "stopped" : names[health];
}

using States = QHash<QString, ObjectState>; ///< by ID

/// Empty if the server has none, or if the user may not read them.
Task<States> readStates(Target *target, api::StateQuery query)
{
    constexpr int kStatesMs = 8'000; // the agent waits up to 5 s for the checks of its nodes
    const auto reply = co_await target->call(api::kClusterStates, query, kStatesMs);
    States states;
    if (!reply && reply.error().code == code::denied)
        co_return states;
    for (const ObjectState &row : target->orWarn(reply).items)
        states.insert(row.id, row);
    co_return states;
}

QJsonObject withState(QJsonObject row, const ObjectState &state)
{
    const auto timeOf = [](const QDateTime &time) { return time.toUTC().toString(Qt::ISODate); };
    row.insert(u"state", state.word());
    row.insert(u"stateCause", state.cause);
    row.insert(u"since", timeOf(state.since));
    row.insert(u"until", timeOf(state.until));
    return row;
}

QJsonObject summaryOf(const QString &key, Group group, const States &states)
{
    group.urls.removeDuplicates();
    const QJsonObject summary{
        {"key", key},
        {"namespace", key.section(u'/', 0, 0)},
        {"name", key.section(u'/', 1)},
        {"source", group.source},
        {"health", healthName(group.tone, group.isStopped)},
        {"cause", group.cause},
        {"summary", group.summary.isEmpty() ? deploy::imagesOf(group.objects) : group.summary},
        {"hasNewerImage", group.hasNewerImage},
        {"urls", QJsonArray::fromStringList(group.urls)}};
    return withState(summary, group.stateWith(states.value("application/" + key)));
}

Task<Objects> listKind(const Target *target, QString kind, QString selector)
{
    Objects all;
    const QStringList namespaces = target->namespaces();
    for (const QString &ns : namespaces) {
        auto listing = target->client.list(resourceNamed(kind), {ns, selector});
        const auto listed = co_await listing;
        if (listed)
            all += listed->items;
        else if (
            !hasReason(listed.error(), kind == u"Secret" ? "Forbidden" : "NotFound") &&
            listed.error().code != code::unsupported)
            co_return fail(listed.error());
    }
    co_return all;
}

QJsonObject serviceRow(
    const Target &target, const QJsonObject &workload, const Objects &pods, const States &states)
{
    const auto selector = podSelectorOf(workload);
    const QString name = serviceNameOf(workload);
    QJsonArray rows;
    for (const QJsonObject &pod : pods) {
        const StringMap labels = stringMapAt(pod, "metadata.labels");
        if (selector ? !selector->matches(labels) : labels["job-name"].section(u'-', 0, -2) != name)
            continue;
        QJsonArray containers;
        for (const QJsonObject &container : objectsAt(pod, "spec.containers"))
            containers += container["name"];
        const PodSummary summary = summarizePod(pod);
        rows += QJsonObject{
            {"name", stringAt(pod, "metadata.name")},
            {"node", stringAt(pod, "spec.nodeName")},
            {"status", summary.status},
            {"ready", isPodReady(pod)},
            {"restarts", summary.restarts},
            {"containers", containers}};
    }
    const auto status =
        target.grouping.diagnoses.value(deploy::identityOf(workload), deploy::statusOf(workload));
    const QJsonObject row{
        {"name", name},
        {"namespace", target.ns},
        {"kind", workload["kind"]},
        {"workload", deploy::nameOf(workload)},
        {"selector", selector ? selector->toString() : QString()},
        {"image", stringAt(mainContainerOf(workload), "image")},
        {"replicas", replicasOf(workload)},
        {"ready", readyOf(workload)},
        {"health", healthName(healthOf(workload, status), isStopped(workload))},
        {"status", isStopped(workload) ? QObject::tr("Stopped") : status.text},
        {"stopped", isStopped(workload)},
        {"scaleLimit", singleWriterOf(workload, target.objectsOf(u"PersistentVolumeClaim"))},
        {"newerImage", newerImageOf(workload)},
        {"isDatabase", databases::looksLikeDatabase(workload)},
        {"pods", rows}};
    const QString id =
        "service/" + stringAt(workload, "metadata.namespace") + u'/' + deploy::nameOf(workload);
    return withState(row, states.value(id, {.state = stateFor(healthOf(workload, status))}));
}

Task<QJsonArray> variableRows(Target *target, Objects workloads, bool reveals)
{
    QJsonArray rows;
    for (const QJsonObject &workload : std::as_const(workloads)) {
        Objects sources;
        const QStringList names = variableSourcesOf(workload);
        for (const QString &name : names) {
            auto reading = target->client.get(
                resourceNamed(name.section(u'/', 0, 0)), target->ns, name.section(u'/', 1));
            sources += target->orWarn(co_await reading);
        }
        for (QJsonObject row : variablesOf(workload, sources)) {
            if (boolAt(row, "secret") && !reveals)
                row["value"] = "";
            rows += row;
        }
    }
    co_return rows;
}

QJsonArray domainRows(const Target &target)
{
    const Grouping &known = target.grouping;
    QJsonArray rows;
    for (const QJsonObject &ingress : target.objectsOf(u"Ingress")) {
        const QString source = "ingress/" + target.ns + u'/' + stringAt(ingress, "metadata.name");
        QStringList secured;
        for (const QJsonObject &tls : objectsAt(ingress, "spec.tls"))
            secured += stringsAt(tls, "hosts");
        for (const QJsonObject &rule : objectsAt(ingress, "spec.rules")) {
            const QString host = rule["host"].toString("*");
            const QString url = isDnsSubdomain(host)
                                    ? ingressUrl(known.ingress, host, secured.contains(host))
                                    : QString();
            QJsonObject row{{"host", host}, {"url", url}, {"state", "unknown"}, {"message", ""}};
            for (const IngressRoute &route : known.routes) { // the first with a problem decides
                if (route.source != source || route.host != host ||
                    !stringAt(row, "message").isEmpty())
                    continue;
                row["state"] = stringAt(codec::toJson(route), "state").toLower();
                row["message"] = route.message;
                if (!known.certificates.contains(route.tlsSecret))
                    continue;
                row["certificate"] = codec::toJson(known.certificates[route.tlsSecret]);
                setAt(row, "certificate.state", stringAt(row, "certificate.state").toLower());
            }
            rows += row;
        }
    }
    return rows;
}

Task<QJsonArray> volumeRows(Target *target)
{
    const Objects claims = target->objectsOf(u"PersistentVolumeClaim");
    QJsonArray rows;
    if (claims.isEmpty())
        co_return rows;
    const auto volumes = target->orWarn(co_await target->call(api::kVolumeList)).items;
    const auto saved = target->orWarn(co_await readBackups(target));
    for (const QJsonObject &claim : claims) {
        const QString name = stringAt(claim, "metadata.name");
        const auto found =
            std::ranges::find(volumes, stringAt(claim, "spec.volumeName"), &LocalVolume::name);
        const bool isKnown = found != volumes.end();
        const LocalVolume volume = isKnown ? *found : LocalVolume();
        const auto last = std::ranges::find_if(saved, [&name](const Backup &each) {
            return each.volumes.contains(name) && each.state != u"damaged";
        });
        rows += QJsonObject{
            {"name", name},
            {"capacity", valueAt(claim, "spec.resources.requests.storage")},
            {"usedBytes", volume.usedBytes},
            {"node", volume.nodeName},
            {"copies", volume.replication == u"current" ? 2 : int(isKnown)},
            {"replication", volume.replication},
            {"state", isKnown ? stringAt(codec::toJson(volume), "state").toLower()
                              : stringAt(claim, "status.phase").toLower()},
            {"message", volume.message},
            {"lastBackup", last == saved.end() ? QString() : last->created.toString(Qt::ISODate)}};
    }
    co_return rows;
}

QJsonArray historyRows(const QList<deploy::Revision> &revisions)
{
    QJsonArray items;
    for (const deploy::Revision &each : revisions)
        items += QJsonObject{
            {"revision", each.number},
            {"time", each.time.toString(Qt::ISODate)},
            {"note", each.application.note},
            {"backup", each.backup},
            {"state", undoneTo(revisions.value(items.size() - 1)) > 0 ? "rolledback" : ""},
            {"images", deploy::imagesOf(each.application.objects)}};
    return items;
}

Result<QJsonArray> settingRows(const QList<deploy::Revision> &revisions)
{
    QJsonArray rows;
    if (!matchesWhole(revisions.value(0).application.source, "form|compose|manifests"))
        return rows;
    QD_TRY_ASSIGN(defined, definition::definitionIn(revisions));
    for (const definition::SettingRow &row : definition::rowsOf(defined->settings))
        rows += api::toMap(row).toJsonObject();
    return rows;
}

Task<> readRoutes(Target *target)
{
    Grouping &grouping = target->grouping;
    grouping.ingress = target->orWarn(co_await target->call(api::kIngressStatus)).settings;
    grouping.routes = target->orWarn(co_await target->call(api::kIngressRouteList)).items;
    const auto issued = target->orWarn(co_await target->call(api::kCertificateList));
    for (const TlsCertificate &certificate : issued.items)
        grouping.certificates.insert(certificate.id, certificate);
    co_return {};
}

} // namespace

Resource resourceNamed(const QString &kind)
{
    const QString group = kind.endsWith(u"Job")                            ? "batch"
                          : kind == u"Ingress"                             ? "networking.k8s.io"
                          : kind.endsWith(u"Set") || kind == u"Deployment" ? "apps"
                                                                           : "";
    return {{},    kind,
            group, kind.toLower() + (kind.endsWith(u's') ? "es" : "s"),
            {},    Resource::Namespaced};
}

Task<> readGroups(Target *target)
{
    static const QStringList kinds{"Deployment", "StatefulSet", "DaemonSet",
                                   "Job",        "CronJob",     "ReplicationController",
                                   "Service",    "Ingress",     "PersistentVolumeClaim"};
    const auto endpoint = co_await target->call(api::kKubeEndpoint);
    if (endpoint && !endpoint->active) // a list would start Kubernetes
        co_return {};
    Grouping &grouping = target->grouping;
    grouping.nodeAddress =
        target->orWarn(co_await target->call(api::kNodeList)).items.value(0).address;
    if (const auto book = co_await target->call(api::kNodeAddresses)) // not for invited users
        grouping.addressBook = book->items;
    for (const QString &kind : kinds) {
        QD_CO_TRY_ASSIGN(objects, co_await listKind(target, kind, QString()));
        if (kind == u"Ingress" && !objects->isEmpty())
            QD_CO_TRY(co_await readRoutes(target));
        for (const QJsonObject &object : *objects) {
            if (deploy::statusOf(object).state != deploy::Status::Done &&
                grouping.diagnoses.size() < kMaxDiagnosed) {
                QD_CO_TRY_ASSIGN(status, co_await deploy::diagnose(target->client, object));
                grouping.diagnoses.insert(deploy::identityOf(object), *status);
            }
            grouping.addObject(object);
        }
    }
    auto listing = listKind(target, "Secret", "owner in (helm,quarterdeck),status!=superseded");
    QD_CO_TRY_ASSIGN(secrets, co_await listing);
    QMap<QString, QMap<int, QJsonObject>> records;
    for (const QJsonObject &secret : *secrets) {
        const StringMap labels = stringMapAt(secret, "metadata.labels");
        records[stringAt(secret, "metadata.namespace") + u'/' + labels["name"]]
               [labels["version"].toInt()] = secret;
    }
    for (const auto &[key, versions] : records.asKeyValueRange()) {
        if (const auto revision = deploy::decodeRevision(versions.last()))
            grouping.addRevision(*revision);
        else
            grouping.groups[key].addPart(
                QObject::tr("Revision"), {}, Degraded, revision.error().text());
    }
    co_return {};
}

Task<QList<deploy::Revision>> readRevisions(const Target *target)
{
    const Objects deployments = target->objectsOf(u"Deployment");
    if (target->group.source.isEmpty() && !deployments.isEmpty())
        return deploy::revisions(
            target->client, {target->ns, serviceNameOf(deployments.first()), "deployment"});
    return deploy::revisions(target->client, {target->ns, target->name, target->group.source});
}

Response list(Target *target, NamespaceRequest)
{
    QD_CO_TRY(co_await readGroups(target));
    QJsonArray items;
    if (target->grouping.groups.isEmpty())
        co_return QJsonObject{{"items", items}};
    const api::StateQuery query{"application", {}};
    QD_CO_TRY_ASSIGN(states, co_await readStates(target, query));
    for (const auto &[key, group] : target->grouping.groups.asKeyValueRange())
        items += summaryOf(key, group, *states);
    co_return QJsonObject{{"items", items}};
}

Response history(Target *target, NamedRequest)
{
    QD_CO_TRY_ASSIGN(revisions, co_await readRevisions(target));
    co_return QJsonObject{{"items", historyRows(*revisions)}};
}

Response show(Target *target, ShowRequest request)
{
    const api::StateQuery query{{}, target->key()};
    QD_CO_TRY_ASSIGN(states, co_await readStates(target, query));
    QJsonObject shown = summaryOf(target->key(), target->group, *states);
    if (!request.service.isEmpty())
        QD_CO_TRY(target->services());
    const Objects workloads = target->services().value_or(Objects());
    const Objects pods = target->orWarn(co_await listKind(target, "Pod", QString()));
    QJsonArray services;
    bool isWatched = false;
    for (const QJsonObject &workload : workloads) {
        services += serviceRow(*target, workload, pods, *states);
        isWatched |= annotationOf(workload, kWatchAnnotation) == u"true";
        for (const QJsonObject &image : checkedImagesOf(workload)) {
            if (const QString error = stringAt(image, "error"); !error.isEmpty())
                target->warnings += stringAt(image, "image") + ": " + error;
        }
    }
    shown.insert("services", services);
    shown.insert("watchesImages", isWatched);
    shown.insert("domains", domainRows(*target));
    shown.insert("reach", target->orWarn(co_await reachRows(target, workloads)));
    shown.insert(
        "variables", target->orWarn(co_await variableRows(target, workloads, request.reveal)));
    shown.insert("volumes", target->orWarn(co_await volumeRows(target)));
    const auto revisions = target->orWarn(co_await readRevisions(target));
    shown.insert("history", historyRows(revisions));
    shown.insert("settings", target->orWarn(settingRows(revisions)));
    const auto last =
        target->orWarn(co_await deploy::deployments(target->client, target->ns, target->name));
    for (const deploy::Deployment &each : last)
        shown.insert(
            "deployment", QJsonObject{
                              {"state", each.phase.toLower()},
                              {"running", each.isRunning()},
                              {"revision", each.revision},
                              {"message", each.summary()},
                              {"log", QJsonArray::fromStringList(each.log)},
                              {"time", formatTime(std::max(each.startedMs, each.finishedMs))}});
    const api::AppName name{target->ns, target->name};
    const auto followed = target->orWarn(co_await target->call(api::kAppRepository, name));
    if (!followed.repository.isEmpty()) {
        const auto state = co_await target->client.get(
            resourceOf(Kind::ConfigMap), name.ns, gitStateName(name.name));
        shown.insert("git", api::toMap(followed).toJsonObject());
        setAt(
            shown, "git.commit",
            runningCommitOf(revisions, stringAt(target->orWarn(state), "data.commit")));
    }
    co_return shown;
}

} // namespace qd::applications
