// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/applications/links.h"

#include <QUrl>

namespace qd::models {
namespace {

/// The backend of the host's shortest path.
QJsonObject backendOfHost(const QList<QJsonObject> &objects, const QString &host)
{
    QMap<qsizetype, QJsonObject> byLength;
    for (const QJsonObject &object : objects) {
        for (const QJsonObject &rule : kube::objectsAt(object, "spec.rules")) {
            for (const QJsonObject &path : kube::objectsAt(rule, "http.paths")) {
                if (rule["host"] == host)
                    byLength[path["path"].toString().size()] = path;
            }
        }
    }
    return byLength.isEmpty() ? QJsonObject() : kube::objectAt(byLength.first(), "backend.service");
}

bool leadsTo(
    const QUrl &url, const QJsonObject &backend, const QJsonObject &service,
    const QJsonObject &port)
{
    if (backend.isEmpty())
        return port["nodePort"] == url.port() ||
               (port["port"] == url.port() && service["spec"]["type"] == "LoadBalancer");
    return backend["name"] == service["metadata"]["name"] &&
           (backend["port"]["number"] == port["port"] ||
            backend["port"]["name"] == port["name"].toString("-"));
}

QString schemeOfPort(int port)
{
    static const QSet<int> others{21,   22,   25,   53,   389,  587,  993,   1433,
                                  1883, 3306, 5432, 5672, 6379, 9092, 11211, 27017};
    return others.contains(port) ? "" : port == 443 || port == 8443 ? "https" : "http";
}

/// They may be bound to a node's loopback address, so they are always forwarded.
QList<QVariantMap> hostPortLinks(const QJsonObject &workload)
{
    QList<QVariantMap> links;
    for (const QJsonObject &each : kube::objectsAt(workload, "spec.template.spec.containers")) {
        for (const QJsonObject &port : kube::objectsAt(each, "ports")) {
            const int number = port["containerPort"].toInt();
            const QString name = each["name"].toString() + u':' + QString::number(number);
            if (port["hostPort"].toInt() > 0 && port["protocol"].toString("TCP") == u"TCP")
                links += QVariantMap{
                    {"name", name},
                    {"url", ""},
                    {"port", number},
                    {"service", ObjectSummary::keyOf(workload)},
                    {"scheme", schemeOfPort(number)}};
        }
    }
    return links;
}

} // namespace

QVariantList linksOf(const ApplicationGroup &group)
{
    const QList<QJsonObject> objects = group.objects + group.shared;
    QList<QVariantMap> links;
    QList<QJsonObject> backends;
    for (const QString &url : group.urls) {
        links += QVariantMap{{"name", url}, {"url", url}, {"scheme", "http"}};
        backends += backendOfHost(objects, QUrl(url).host());
    }
    for (const QJsonObject &workload : objects)
        links += hostPortLinks(workload);
    for (const QJsonObject &service : objects) {
        for (const QJsonObject &port : kube::objectsAt(service, "spec.ports")) {
            if (port["protocol"].toString("TCP") != u"TCP")
                continue;
            const int number = port["port"].toInt();
            QVariantMap target{
                {"service", ObjectSummary::keyOf(service)},
                {"port", number},
                {"scheme", schemeOfPort(port["targetPort"].toInt(number))}};
            bool hasUrl = false;
            for (qsizetype i = 0; i < backends.size(); ++i) {
                if (leadsTo(QUrl(group.urls[i]), backends[i], service, port)) {
                    links[i].insert(target);
                    hasUrl = true;
                }
            }
            const QString name =
                kube::stringAt(service, "metadata.name") + u':' + QString::number(number);
            target.insert({{"name", name}, {"url", ""}});
            if (!hasUrl)
                links += target;
        }
    }
    links = links.mid(0, ApplicationGroup::kMaxParts);
    return {links.cbegin(), links.cend()};
}

} // namespace qd::models
