// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/docker_view.h"

#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/compose_sharing.h"

namespace qd::kube::dockerview {

Grants grantsOf(const QJsonObject &systemNamespace)
{
    const QJsonObject stored = sharing::objectIn(annotationOf(systemNamespace, kGrants));
    Grants grants;
    for (const QString &application : stored.keys()) {
        const QJsonObject grant = stored[application].toObject();
        grants[application] = {
            boolAt(grant, "cluster"), boolAt(grant, "restarts"), boolAt(grant, "traefik")};
    }
    return grants;
}

void storeGrants(QJsonObject &systemNamespace, const Grants &grants)
{
    QJsonObject stored;
    for (const auto &[application, grant] : grants.asKeyValueRange()) {
        if (grant != Grant())
            stored[application] = QJsonObject{
                {"cluster", grant.seesCluster},
                {"restarts", grant.restarts},
                {"traefik", grant.isTraefik}};
    }
    const QJsonValue text = QString::fromUtf8(toCompactJson(stored));
    setEntry(
        systemNamespace, "metadata.annotations", kGrants,
        stored.isEmpty() ? QJsonValue(QJsonValue::Undefined) : text);
}

QString traefiksOf(const Grants &grants)
{
    QStringList applications;
    for (const auto &[application, grant] : grants.asKeyValueRange()) {
        if (grant.isTraefik)
            applications += application;
    }
    return applications.join(u", ");
}

QString describe(const Grant &grant)
{
    return QStringLiteral("sees the containers of %1 through docker.sock, with their labels and "
                          "logs, but no variables. It %2")
        .arg(
            grant.seesCluster ? "the whole cluster" : "its own project",
            grant.restarts ? "may restart them, and change nothing else" : "can change nothing");
}

bool hasView(const QJsonObject &pod)
{
    return std::ranges::any_of(objectsAt(pod, "spec.volumes"), [](const QJsonObject &volume) {
        return stringAt(volume, "name") == QLatin1String(kVolume) && volume.contains(u"emptyDir");
    });
}

bool isForTraefik(const QJsonObject &workload)
{
    return annotationOf(objectAt(workload, "spec.template"), kForTraefik) == u"true";
}

QString applicationOf(const QJsonObject &object)
{
    return stringAt(object, "metadata.namespace") + u'/' +
           stringMapAt(object, "metadata.labels").value("app.kubernetes.io/instance");
}

RouteKind routeKindOf(const QJsonObject &ingress)
{
    const StringMap labels = stringMapAt(ingress, "metadata.labels");
    if (labels.contains(kRouteLabel))
        return labels[kRouteLabel] == QLatin1String(kAsked) ? RouteKind::Own : RouteKind::Yields;
    const QString service = labels[compose::kServiceLabel];
    const bool isFromLabels =
        !service.isEmpty() && stringAt(ingress, "metadata.name").startsWith(service + "-route-");
    return isFromLabels ? RouteKind::Earlier : RouteKind::Own;
}

bool isWithheld(const QJsonObject &ingress)
{
    return stringMapAt(ingress, "metadata.labels").value(kRouteLabel) == QLatin1String(kWithheld);
}

QJsonObject Description::toSecret() const
{
    const QJsonObject fields{
        {"project", project},
        {"service", service},
        {"containerName", containerName},
        {"networks", QJsonArray::fromStringList(networks)},
        {"exposed", QJsonArray::fromStringList(exposed)},
        {"labels", toJsonObject(labels)},
        {"home", home}};
    const QString data = QString::fromLatin1(toCompactJson(fields).toBase64());
    return {{"data", QJsonObject{{"container", data}}}};
}

std::optional<Description> Description::fromSecret(const QJsonObject &secret)
{
    const QString data = stringAt(secret, "data.container");
    if (data.size() > kMaxBytes)
        return std::nullopt;
    const auto fields = parseJsonObject(QByteArray::fromBase64(data.toLatin1()));
    if (!fields)
        return std::nullopt;
    return Description{stringAt(*fields, "project"),       stringAt(*fields, "service"),
                       stringAt(*fields, "containerName"), stringsAt(*fields, "networks"),
                       stringsAt(*fields, "exposed"),      stringMapAt(*fields, "labels"),
                       stringAt(*fields, "home")};
}

} // namespace qd::kube::dockerview
