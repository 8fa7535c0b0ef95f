// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/domains.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_names.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/application/form.h"
#include "shared/protocol/application/workloads.h"

namespace qd::definition {

using namespace kube;

namespace {

struct Backend {
    QString service;
    int port = 0;
    QJsonObject selector;
};

/// Either part may be empty.
std::pair<QString, QString> serviceAndPortOf(const Domain &domain)
{
    if (domain.service.toUShort() > 0)
        return {{}, domain.service};
    const QString name = domain.service.section(u':', 0, 0);
    return {
        name.toLower().replace(u'_', u'-').replace(u'.', u'-'), domain.service.section(u':', 1)};
}

Result<Backend> backendOf(const Definition &definition, const Domain &domain)
{
    const auto [wanted, wantedPort] = serviceAndPortOf(domain);
    const QString &kind = definition.source.kind;
    QMap<QString, Backend> found; // by SERVICE:PORT
    for (const QJsonObject &object : definition.objects) {
        const QJsonObject selector = objectAt(object, "spec.selector");
        const QString component = selector[compose::kServiceLabel].toString(definition.name);
        const QString service =
            kind == u"manifests" ? stringAt(object, "metadata.name") : component;
        if (stringAt(object, "kind") != u"Service" || selector.isEmpty() ||
            !(wanted.isEmpty() || wanted == service || wanted == component))
            continue;
        QList<int> ports;
        for (const QJsonObject &entry : objectsAt(object, "spec.ports")) {
            const bool isImplied = kind == u"manifests" && !entry.contains(u"targetPort");
            if (stringAt(entry, "protocol") != u"UDP")
                ports += entry[isImplied ? "port" : "targetPort"].toInt();
        }
        for (const int port : wantedPort.isEmpty() ? ports : QList<int>{wantedPort.toUShort()}) {
            if (port > 0 && (found.isEmpty() || kind != u"form")) // the form's first port
                found[service + u':' + QString::number(port)] = {service, port, selector};
        }
    }
    QD_TRY(require(!found.isEmpty(), "The domain needs an existing service and its TCP port"));
    QD_TRY(require(
        found.size() == 1, "Choose the service for the domain: " + found.keys().join(", ")));
    return found.first();
}

/// Sets the options on an Ingress, over those that it has. Returns the Secret of their users, if
/// any.
Result<Objects> addOptions(QJsonObject &ingress, routes::Declaration options, const QString &name)
{
    routes::Declaration merged;
    for (const QString &option : routes::optionNames()) {
        const QString own = annotationOf(ingress, routes::kAnnotationPrefix + option);
        if (!own.isEmpty())
            merged[option] = own;
    }
    merged.insert(options);
    QD_TRY_ASSIGN(parsed, routes::parseOptions(merged));
    QD_TRY(require(
        !options.contains("auth-secret") || parsed->users.isEmpty(),
        "Use either a password or auth-secret"));

    Objects objects;
    if (const QByteArray users = routes::moveUsersToSecret(options, name + "-users");
        !users.isEmpty())
        objects +=
            objectOf("Secret", name + "-users", {{routes::kUsersKey, QString(users.toBase64())}});
    for (const auto &[option, value] : options.asKeyValueRange())
        setEntry(ingress, "metadata.annotations", routes::kAnnotationPrefix + option, value);
    return objects;
}

/// The rules of an Ingress that are for this host, or those that are not.
QJsonArray rulesOfHost(const QJsonObject &object, const QString &host, bool isForHost = true)
{
    QJsonArray rules;
    for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
        if (stringAt(object, "kind") == u"Ingress" && (rule["host"] == host) == isForHost)
            rules += rule;
    }
    return rules;
}

/// Whether the source has the routes of this domain, as from Traefik's labels. A domain that names
/// a service is a route of its own if those leave the path / free.
bool isServedBySource(const Definition &definition, const Domain &domain)
{
    for (const QJsonObject &object : definition.objects) {
        for (const auto &rule : rulesOfHost(object, domain.host)) {
            for (const QJsonObject &path : objectsAt(rule.toObject(), "http.paths")) {
                if (domain.service.isEmpty() || path["path"].toString("/") == u"/")
                    return true;
            }
        }
    }
    return false;
}

/// A setting cannot move a route of the source, so it must not name another service or port.
Result<void> checkSameBackend(const Definition &definition, const Domain &domain)
{
    if (domain.service.isEmpty())
        return {};
    QStringList routed;
    for (const QJsonObject &object : definition.objects) {
        for (const auto &rule : rulesOfHost(object, domain.host)) {
            for (const QJsonObject &path : objectsAt(rule.toObject(), "http.paths"))
                routed += "Service/" + stringAt(path, "backend.service.name");
        }
    }
    QD_TRY_ASSIGN(wanted, backendOf(definition, domain));
    const auto leadsThere = [&](const QJsonObject &service) {
        return routed.contains(deploy::nameOf(service)) &&
               objectAt(service, "spec.selector") == wanted->selector &&
               std::ranges::any_of(objectsAt(service, "spec.ports"), [&](const QJsonObject &port) {
                   return port["targetPort"].toInt(port["port"].toInt()) == wanted->port;
               });
    };
    return require(
        std::ranges::any_of(definition.objects, leadsThere),
        "The source routes it to another service or port; change it there");
}

/// Gives the source's routes of the host the domain's options, and HTTPS. Returns further objects.
Result<Objects> amendRoutes(Objects &objects, const Definition &definition, const Domain &domain)
{
    QD_TRY(checkSameBackend(definition, domain));
    const QString name = definition.routes.value(domain.host);
    Objects added;
    Objects secrets;
    for (QJsonObject &object : objects) {
        const QJsonArray own = rulesOfHost(object, domain.host);
        if (own.isEmpty())
            continue;
        // Options apply to a whole Ingress, so its other hosts keep the original.
        QJsonObject *ingress = &object;
        if (const QJsonArray others = rulesOfHost(object, domain.host, false); !others.isEmpty()) {
            ingress = &added.emplace_back(object);
            setAt(object, "spec.rules", others);
            setAt(*ingress, "spec.rules", own);
            const QString suffix = u'-' + sha256Hex(domain.host.toUtf8()).left(6);
            setAt(*ingress, "metadata.name", QString(stringAt(object, "metadata.name") + suffix));
        }
        if (arrayAt(*ingress, "spec.tls").isEmpty()) {
            const QJsonObject tls{{"hosts", QJsonArray{domain.host}}, {"secretName", name}};
            setAt(*ingress, "spec.tls", QJsonArray{tls});
        }
        QD_TRY_ASSIGN(secret, addOptions(*ingress, domain.options, name));
        secrets = *secret; // the same for each
    }
    return added + secrets;
}

Result<Objects> routeObjects(const Definition &definition, const Domain &domain)
{
    using Map = QJsonObject;
    QD_TRY(require(isDnsSubdomain(domain.host), "Invalid domain; expected shop.example.com"));
    const QString service = serviceAndPortOf(domain).first;
    if (definition.source.compose.services.contains(service) &&
        applications::indexOfWorkload(definition.objects, service) < 0)
        return Objects();
    QD_TRY_ASSIGN(backend, backendOf(definition, domain));
    const QString name = definition.routes.value(domain.host);
    Map path{{"path", "/"}, {"pathType", "Prefix"}};
    setAt(path, "backend.service", Map{{"name", name}, {"port", Map{{"number", backend->port}}}});
    const Map rule{{"host", domain.host}, {"http", Map{{"paths", QJsonArray{path}}}}};
    const Map tls{{"hosts", QJsonArray{domain.host}}, {"secretName", name}};
    Map ingress =
        objectOf("Ingress", name, {{"rules", QJsonArray{rule}}, {"tls", QJsonArray{tls}}});
    QD_TRY_ASSIGN(secret, addOptions(ingress, domain.options, name));
    Objects objects = *secret;
    const QJsonArray ports{Map{{"port", backend->port}}};
    return objects << objectOf("Service", name, {{"selector", backend->selector}, {"ports", ports}})
                   << ingress;
}

/// Returns warnings.
QStringList leavePortsToIngress(Objects &objects)
{
    QStringList warnings;
    for (QJsonObject &object : objects) {
        if (stringAt(object, "spec.type") != u"LoadBalancer")
            continue;
        QJsonArray kept;
        for (const QJsonObject &entry : objectsAt(object, "spec.ports")) {
            const int port = stringAt(entry, "protocol") == u"UDP" ? 0 : entry["port"].toInt();
            if (port == 80 || port == 443)
                warnings += QStringLiteral("Port %1 is left to the domain's ingress").arg(port);
            else
                kept += entry;
        }
        setAt(object, "spec.ports", kept);
        if (kept.isEmpty())
            object = QJsonObject();
    }
    objects.removeAll(QJsonObject());
    return warnings;
}

/// A line for each item of a list, and NAME:VALUE for each entry of a mapping.
QString optionText(const QJsonValue &value)
{
    QStringList lines;
    for (const auto &item : value.toArray())
        lines += optionText(item);
    for (const QString &name : value.toObject().keys())
        lines += name + u':' + optionText(value[name]);
    return lines.isEmpty() ? value.toVariant().toString() : lines.join(u'\n');
}

/// `entry` is a host, or a mapping with host, port and options.
Result<Domain> declaredDomain(const QString &service, const QJsonValue &entry)
{
    const QJsonObject fields = entry.toObject({{"host", entry}});
    Domain domain{.service = service};
    for (auto each = fields.begin(); each != fields.end(); ++each) {
        const bool isOne = !each->isArray() && !each->isObject();
        QD_TRY(require(isOne || routes::isList(each.key()), each.key() + " takes one value"));
        domain.options[each.key()] = optionText(*each);
    }
    domain.host = domain.options.take("host").toLower();
    QD_TRY(require(!domain.host.isEmpty(), "An entry has no host"));
    if (const QString port = domain.options.take("port"); !port.isEmpty()) {
        QD_TRY(require(port.toUShort() > 0, "Invalid port \"" + port + u'"'));
        domain.service += u':' + port;
    }
    return domain;
}

} // namespace

QList<Domain> domainsOf(const Definition &definition)
{
    QList<Domain> all = definition.settings.domains;
    for (const Domain &domain : definition.source.domains) {
        if (std::ranges::count(definition.settings.domains, domain.host, &Domain::host) == 0)
            all += domain;
    }
    return all;
}

Result<QList<Domain>> declaredDomains(const QJsonObject &model)
{
    const QString key = QStringLiteral("x-quarterdeck-domains");
    QD_TRY(require(!model.contains(key), key + " belongs in a service, not at the top level"));
    QList<Domain> domains;
    const QJsonObject services = objectAt(model, "services");
    for (auto service = services.begin(); service != services.end(); ++service) {
        const QJsonValue given = service->toObject().value(key);
        if (given.isUndefined() || given.isNull())
            continue;
        const QJsonArray entries = given.toArray(QJsonArray() << given);
        for (const QJsonValue &entry : entries) {
            const auto domain = declaredDomain(compose::objectName(service.key()), entry);
            if (!domain)
                return fail(domain.error().during(key + " of " + service.key()));
            domains += *domain;
        }
    }
    return domains;
}

void setDomain(Definition &definition, const Domain &given)
{
    const QList<Domain> all = domainsOf(definition);
    const auto known = std::ranges::find(all, given.host, &Domain::host);
    Domain domain = known == all.end() ? given : *known;
    if (!given.service.isEmpty())
        domain.service = given.service;
    domain.options.insert(given.options);
    domain.options.removeIf([](StringMap::iterator option) { return option->isEmpty(); });
    for (Restrictions &each : definition.restrictions) { // it may end one that is only remembered
        for (auto option = each.options.begin(); option != each.options.end(); ++option) {
            if (each.host == given.host && given.options.value(option.key(), *option).isEmpty())
                option->clear();
        }
    }
    QList<Domain> &own = definition.settings.domains;
    const auto old = std::ranges::find(own, given.host, &Domain::host);
    (old == own.end() ? own.emplace_back() : *old) = domain;
}

Result<void> removeDomain(Definition &definition, const QString &host)
{
    const auto isNamed = [&host](const Domain &each) { return each.host == host; };
    QD_TRY(require(
        std::ranges::none_of(definition.source.domains, isNamed),
        "The Compose file declares " + host + "; remove it there"));
    return require(
        definition.settings.domains.removeIf(isNamed) > 0, "No setting has the domain " + host);
}

void renameService(Domain &domain, const StringMap &renames)
{
    const auto [service, port] = serviceAndPortOf(domain);
    if (renames.contains(service))
        domain.service = renames[service] + (port.isEmpty() ? "" : ":") + port;
}

bool isRoutable(const Definition &definition, const Domain &domain)
{
    return isServedBySource(definition, domain) || backendOf(definition, domain).has_value();
}

void settleDomains(Definition &definition)
{
    // A later version of the files may have more services, and `up SERVICE` fewer.
    for (Domain &domain : definition.settings.domains) {
        const auto [service, port] = serviceAndPortOf(domain);
        const auto backend = backendOf(definition, domain);
        if (backend && service.isEmpty() && definition.source.kind == u"compose" &&
            !isServedBySource(definition, domain))
            domain.service = backend->service + (port.isEmpty() ? "" : ":") + port;
    }
    const QList<Domain> domains = domainsOf(definition).mid(0, kMaxDomains);
    StringMap &routes = definition.routes;
    routes.removeIf([&domains](StringMap::iterator route) {
        return std::ranges::count(domains, route.key(), &Domain::host) == 0;
    });
    for (const Domain &domain : domains) {
        QString name = definition.name + "-https";
        if (!routes.key(name).isNull())
            name += u'-' + sha256Hex(domain.host.toUtf8()).left(6);
        routes.insert(domain.host, routes.value(domain.host, name));
    }
}

Result<QStringList> addDomains(Objects &objects, const Definition &definition)
{
    const QList<Domain> domains = domainsOf(definition);
    if (domains.size() > kMaxDomains)
        return invalid(QStringLiteral("Expected 1 to %1 domains").arg(kMaxDomains));
    for (const Domain &domain : domains) {
        if (std::ranges::count(domains, domain.host, &Domain::host) > 1)
            return invalid("The domain " + domain.host + " is listed twice");
    }
    QStringList warnings;
    for (const Domain &domain : domains) {
        const auto route = isServedBySource(definition, domain)
                               ? amendRoutes(objects, definition, domain)
                               : routeObjects(definition, domain);
        if (!route)
            return fail(route.error().during(domain.host).with("domain", domain.host));
        objects += *route;
        if (matchesWhole(
                domain.options.value("request-headers"), "(?is).*(auth|key|secret|token).*"))
            warnings += "Viewers can read the request-headers of " + domain.host;
    }
    return domains.isEmpty() ? warnings : warnings + leavePortsToIngress(objects);
}

} // namespace qd::definition
