// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/services.h"

#include "agent/kube/kinds/workloads.h"
#include "agent/node/health/engine/application_rules.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/labels.h"

namespace qd::health {
namespace {

using namespace kube;
using Activity = ServiceView::Activity;

QDateTime lastTransitionOf(const QJsonObject &json)
{
    QString latest = stringAt(json, "metadata.creationTimestamp");
    for (const QJsonObject &condition : objectsAt(json, "status.conditions"))
        latest = std::max(
            {latest, stringAt(condition, "lastTransitionTime"),
             stringAt(condition, "lastUpdateTime")});
    return QDateTime::fromString(latest, Qt::ISODate);
}

void readJob(ServiceView &view, const QJsonObject &json)
{
    if (isConditionTrue(json, "Failed")) {
        view.activity = Activity::Failed;
        view.note = stringAt(findCondition(json, "Failed"), "message");
    } else if (isConditionTrue(json, "Complete")) {
        view.activity = Activity::Stopped;
        view.note = "Complete";
    } else {
        view.activity = boolAt(json, "spec.suspend") ? Activity::Stopped : Activity::Waits;
    }
    view.ready = integerAt(json, "status.ready");
}

void readReplicas(ServiceView &view, const QJsonObject &json)
{
    const Kind kind = view.workload->key.kind;
    const QJsonObject status = objectAt(json, "status");
    const bool isDaemon = kind == Kind::DaemonSet;
    view.desired = isDaemon ? integerAt(status, "desiredNumberScheduled")
                            : integerAt(json, "spec.replicas", 1);
    view.ready = integerAt(status, isDaemon ? "numberReady" : "readyReplicas");

    const qint64 total = integerAt(status, isDaemon ? "currentNumberScheduled" : "replicas");
    const qint64 updated =
        integerAt(status, isDaemon ? "updatedNumberScheduled" : "updatedReplicas") +
        integerAt(json, "spec.updateStrategy.rollingUpdate.partition");
    const bool replacesPods = kind != Kind::ReplicationController && !boolAt(json, "spec.paused") &&
                              stringAt(json, "spec.updateStrategy.type") != u"OnDelete";
    const bool isComplete =
        view.desired > 0 && annotationOf(json, composepod::kSucceeded).toInt() >= view.desired;
    if (integerAt(status, "observedGeneration") < integerAt(json, "metadata.generation") ||
        (replacesPods && updated < total)) {
        view.activity = Activity::RollsOut;
    } else if (view.desired == 0 || isComplete) {
        view.activity = Activity::Stopped;
        view.note = isComplete ? "Complete" : "";
    }
}

/// By the "NAMESPACE/NAME" of each Service that visitors use.
QHash<QString, QList<Site>> sitesByService(const State &state, const QList<IngressRoute> &routes)
{
    QHash<QString, QList<Site>> sites;
    for (const IngressRoute &route : routes) {
        if (route.source.startsWith(u"ingress/"))
            sites[route.source.section(u'/', 1, 1) + u'/' + route.backend.section(u':', 0, 0)] +=
                Site{route.host, route.id, route.state == IngressRoute::State::Rejected};
    }
    for (const auto &[key, service] : state.all(Kind::Service)) {
        const QString type = stringAt(service->json, "spec.type");
        if (type != u"LoadBalancer" && type != u"NodePort")
            continue;
        for (const QJsonObject &port : objectsAt(service->json, "spec.ports"))
            sites[key.ns + u'/' + key.name] += Site{
                .name = u':' +
                        QString::number(integerAt(port, type == u"NodePort" ? "nodePort" : "port")),
                .addressOwner = "service/" + key.ns + u'/' + key.name};
    }
    return sites;
}

} // namespace

QList<ServiceView> servicesOf(const State &state, const QList<IngressRoute> &routes)
{
    QHash<QString, QList<std::pair<Selector, QList<Site>>>> entrances; // by namespace
    for (const auto &[path, sites] : sitesByService(state, routes).asKeyValueRange()) {
        const Key key{Kind::Service, path.section(u'/', 0, 0), path.section(u'/', 1)};
        const ObjectPtr service = state.find(key);
        const StringMap labels =
            service ? stringMapAt(service->json, "spec.selector") : StringMap();
        if (!labels.isEmpty())
            entrances[key.ns].append({Selector::fromMap(labels), sites});
    }

    QList<ServiceView> views;
    for (const Kind kind :
         {Kind::Deployment, kinds::kStatefulSet, Kind::DaemonSet, Kind::ReplicationController,
          Kind::Job, kinds::kCronJob}) {
        for (const auto &[key, workload] : state.all(kind)) {
            if (workload->deleting || drill::isNamespace(key.ns) ||
                (kind == Kind::Job && !workload->controllerUid.isEmpty()))
                continue;
            const QJsonObject json = workload->json;
            ServiceView view{workload, applicationOf(*workload)};
            view.changed = lastTransitionOf(json);
            if (kind == Kind::Job || kind == kinds::kCronJob)
                readJob(view, json);
            else
                readReplicas(view, json);

            for (const auto &[selector, sites] : entrances.value(key.ns)) {
                if (selector.matches(stringMapAt(json, "spec.template.metadata.labels")))
                    view.sites += sites;
            }
            views += view;
        }
    }
    return views;
}

} // namespace qd::health
