// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/earlier_choices.h"

#include "shared/formats/kube/compose_marks.h"
#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/protocol/application/served_ports.h"
#include "shared/protocol/application/settings.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {

using namespace kube;
using applications::twinIn;

namespace {

bool isFromComposeOrForm(const QJsonObject &object)
{
    return matchesWhole(annotationOf(object, deploy::kSourceAnnotation), "compose|form");
}

bool claimsLacked(const Objects &former, QLatin1String rule)
{
    return std::ranges::any_of(former, [rule](const QJsonObject &claim) {
        return annotationOf(claim, kLackedRules).split(u' ').contains(rule);
    });
}

bool ranWithoutIsolation(const Objects &former)
{
    const auto isService = [](const QJsonObject &each) {
        return isFromComposeOrForm(each) && !deploy::podOf(each).isEmpty();
    };
    return claimsLacked(former, kLackedIsolation) ||
           (std::ranges::any_of(former, isService) &&
            std::ranges::none_of(former, isolation::isMarked));
}

QStringList routedWithoutHandover(const Objects &former)
{
    QStringList services;
    for (const QJsonObject &object : former) {
        if (stringAt(object, "kind") == u"Deployment" && isFromComposeOrForm(object) &&
            !handoverOf(object) && !servedPortsOf(former, deploy::podOf(object)).routed.isEmpty())
            services += applications::serviceNameOf(object);
    }
    return services;
}

/// By the name of each Compose service: whether it could have every kind of route and sharing.
QMap<QString, bool> hostMarksOf(const Objects &former)
{
    QMap<QString, bool> marks;
    for (const QJsonObject &object : former) {
        if (stringAt(object, "spec.clusterIP") == u"None" &&
            annotationOf(object, deploy::kSourceAnnotation) == u"compose")
            marks[stringAt(object, "metadata.name")] = compose::hasMark(object, compose::kHostMark);
    }
    return marks;
}

QStringList hostsWithPaths(const QJsonObject &ingress)
{
    QStringList routes;
    for (const QJsonObject &rule : objectsAt(ingress, "spec.rules")) {
        for (const QJsonObject &path : objectsAt(rule, "http.paths"))
            routes += stringAt(rule, "host") + stringAt(path, "path");
    }
    return routes;
}

QStringList without(QStringList all, const QStringList &known)
{
    all.removeIf([&known](const QString &each) { return each.isEmpty() || known.contains(each); });
    return all;
}

QString newRoute(const QJsonObject &object, const QJsonObject &had)
{
    const QStringList routes = without(hostsWithPaths(object), hostsWithPaths(had));
    if (routes.isEmpty() || !objectAt(object, "metadata.labels").contains(dockerview::kRouteLabel))
        return {};
    return "Traefik's labels become a public route for " + routes.join(", ") +
           " (to avoid that, remove the router's labels)";
}

QString newSharing(const QJsonObject &object, const QJsonObject &had)
{
    const QString holder = sharing::holderOf(object);
    if (holder.isEmpty())
        return {};
    const auto pathsOf = [](const QJsonObject &link) {
        return sharing::objectIn(annotationOf(link, sharing::kDirectories)).keys();
    };
    QStringList paths = without(pathsOf(object), pathsOf(had));
    paths.replaceInStrings("project/_parent", "..").replaceInStrings("/_parent", "/..");
    if (!paths.isEmpty())
        return paths.join(", ") + " becomes shared with " + holder.section(u'/', 0, 0) +
               " (to avoid that, mount a directory inside the project)";
    if (!had.isEmpty())
        return {};
    return "The volume " + stringAt(object, "metadata.name") + " becomes shared with " + holder +
           " (to avoid that, give it another name)";
}

QStringList internalNetworksOf(const QJsonObject &service)
{
    return annotationOf(service, isolation::kInternal).split(u',');
}

} // namespace

bool hasEarlierChoices(const Objects &former)
{
    const auto choosesAddresses = [](const QJsonObject &each) {
        return !annotationOf(each, kPublishedAddressesAnnotation).isEmpty();
    };
    return ranWithoutIsolation(former) || std::ranges::any_of(former, choosesAddresses) ||
           !routedWithoutHandover(former).isEmpty() || hostMarksOf(former).values().contains(false);
}

QStringList keepClients(Definition &definition, const Objects &former)
{
    if (!ranWithoutIsolation(former))
        return {};
    const Connection everyone{isolation::kEveryClient, {}, QList<StringMap>(1)};
    QList<Connection> &connections = definition.settings.connections;
    if (std::ranges::count(connections, everyone.id(), &Connection::id) == 0)
        connections += everyone;
    return {QStringLiteral(
                "%1 was deployed without isolation, so it gets the setting %2, which admits every "
                "client as before. To narrow that, run qdctl app connect for each application that "
                "uses it, and then qdctl app reset %1 '%2'")
                .arg(definition.key(), everyone.id())};
}

QStringList keepStopFirst(Definition &definition, const Objects &former)
{
    if (!matchesWhole(definition.source.kind, "compose|form"))
        return {};
    QStringList warnings;
    for (const QString &name : routedWithoutHandover(former)) {
        const Override order{
            definition.renames.value(name, name), field::kUpdateOrder, "stop-first"};
        if (applications::indexOfWorkload(definition.objects, order.service) < 0 ||
            valueIn(definition.objects, order) ||
            overridesById(definition.settings).contains(order.id()))
            continue;
        definition.settings.overrides += order;
        warnings +=
            QStringLiteral("%1 still stops before its new version starts. If two versions may "
                           "overlap, run qdctl app reset %2 %3")
                .arg(order.service, definition.key(), order.id());
    }
    return warnings;
}

QStringList changesForConsent(const Objects &former, const QList<deploy::Change> &changes)
{
    const QMap<QString, bool> marks = hostMarksOf(former);
    const bool isProjectMarked =
        marks.isEmpty() ? !claimsLacked(former, kLackedHost) : marks.values().contains(true);
    const bool wasOpen = ranWithoutIsolation(former);
    QStringList found;
    for (const deploy::Change &change : changes) {
        if (change.action >= deploy::Change::Unchanged)
            continue;
        const QJsonObject &object = change.object;
        const QJsonObject had = change.before.isEmpty() ? twinIn(former, object) : change.before;
        const QString service =
            stringMapAt(object, "metadata.labels").value(compose::kServiceLabel);
        if (!marks.value(service, isProjectMarked))
            found << newRoute(object, had) << newSharing(object, had);
        if (!wasOpen)
            continue;
        for (const QString &network : without(internalNetworksOf(object), internalNetworksOf(had)))
            found += "The network " + network +
                     " becomes internal, so a service on no other network publishes no port and "
                     "reaches only its members (to avoid that, remove \"internal\")";
    }
    found.removeAll(QString());
    found.removeDuplicates();
    for (QString &each : found)
        each.prepend(u"Needs consent: ");
    return found;
}

void keepPublishedAddresses(QJsonObject &manifest, const QJsonObject &before)
{
    const QString addresses = annotationOf(before, kPublishedAddressesAnnotation);
    if (!addresses.isEmpty() && annotationOf(before, deploy::kSourceAnnotation) == u"compose")
        setEntry(manifest, "metadata.annotations", kPublishedAddressesAnnotation, addresses);
}

void clearLackedRules(QJsonObject &manifest, const QJsonObject &stored, const Objects &objects)
{
    // Applying cannot remove what another manager has set.
    if (!annotationOf(stored, kLackedRules).isEmpty() &&
        std::ranges::any_of(objects, isolation::isMarked))
        setEntry(manifest, "metadata.annotations", kLackedRules, "");
}

QString removedKeyIn(const QJsonObject &file)
{
    for (const char *rule : {"docker-defaults", "docker-host", "compose-settings"}) {
        QString key = QStringLiteral("x-quarterdeck-") + rule;
        if (matchesWhole(file.value(key).toVariant().toString(), "(?i)false|no|off|n"))
            return key;
    }
    return {};
}

} // namespace qd::definition
