// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/routes/traefik.h"
#include "console/client/compose/docker_socket.h"
#include "console/client/compose/host.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/labels.h"

#include <QRegularExpression>

namespace qd::compose {
namespace {

constexpr char kIngressKey[] = "x-quarterdeck-ingress";
constexpr qsizetype kMaxRuleLength = 4096;
constexpr int kMaxMiddlewares = 32; ///< of a router, with those in chains

/// The labels traefik.http.KIND.NAME.OPTION of one name, by option in lower case.
struct Section {
    QString service;
    Value at;
    Variables options;
};
using Sections = QMap<QString, Section>; ///< by name

struct Router {
    QString name;
    Section labels;
    QStringList hosts = {}; ///< empty: it may match any
    QString path = "/";
    bool isExact = false;
    bool hasTls = false;
    bool onlyRedirects = false;
    bool compresses = false;
    QString backend = {};
    QString scheme = {};
    int port = 0;
    routes::Declaration options = {};
    QString obstacle = {}; ///< why it cannot become a route
};

/// By kind.
QMap<QString, Sections> readSections(Context &context, const Value &model)
{
    QMap<QString, Sections> kinds;
    for (const auto &[key, service] : model["services"].map()) {
        const bool isDisabled = service["labels"]["traefik.enable"].accept("(?i)false|f|0");
        for (const auto &[label, value] : service["labels"].map()) {
            const QString name = label.toLower();
            value.isHandled |= name.startsWith(u"traefik.");
            if (isDisabled || !matchesWhole(name, R"(traefik\.(?!enable$|docker\.network$).*)"))
                continue;
            if (!name.startsWith(u"traefik.http.") || !context.spend(value, 4 * kFileCost)) {
                context.warn(value, label + " is not supported");
                continue;
            }
            if (value.isSecret() && name.contains(u".customrequestheaders."))
                context.warn(value, "Viewers can read the value of " + label + " in the Ingress");
            Section &section = kinds[name.section(u'.', 2, 2)][name.section(u'.', 3, 3)];
            if (section.service.isEmpty())
                section = {key, value.make(QString())};
            section.options[section.service == key ? name.section(u'.', 4) : "also on " + key] =
                value.text();
        }
    }
    return kinds;
}

/// Understands alternatives of hosts, optionally with one path for all of them.
void readRule(Router &router)
{
    static const QString host = R"(Host\(`[\w.-]+`(?:,`[\w.-]+`)*\))";
    static const QRegularExpression syntax(
        QStringLiteral(R"(^(%1(?:\|\|%1)+$|%1|\(%1(?:\|\|%1)*\)))"
                       R"((?:&&Path(Prefix)?\(`(/[\w./~-]*)`\)|(&&[^|]+))?$)")
            .arg(host));
    QString rule =
        router.labels.options.value("rule").simplified().remove(u' ').replace(u'"', u'`');
    const auto match = syntax.match(rule.size() > kMaxRuleLength ? QString() : rule);
    const QStringList parts = match.captured(1).toLower().split(u'`');
    for (qsizetype i = 1; i < parts.size(); i += 2)
        router.hosts += parts[i];
    if (match.hasCaptured(3)) {
        router.path = match.captured(3);
        router.isExact = !match.hasCaptured(2);
    }
    if (!match.hasMatch() || match.hasCaptured(4) ||
        !std::ranges::all_of(router.hosts, kube::isDnsSubdomain))
        router.obstacle = "its rule is not Host(), with at most one Path() or PathPrefix()";
}

void readBackend(Context &context, Router &router, const Value &model, const Sections &backends)
{
    const QString named = router.labels.options.value("service").toLower().remove("@docker");
    QList<Section> found;
    for (auto each = backends.begin(); each != backends.end(); ++each) {
        if (named.isEmpty() ? each->service == router.labels.service : each.key() == named)
            found += *each;
    }
    Section backend = found.value(0, {router.labels.service});
    const Value &service = model["services"][backend.service];
    std::set<int> declared; // Traefik takes the lowest
    for (const QString &port : service["expose"].texts())
        declared.insert(port.section(u'/', 0, 0).toUShort());
    for (const Value &port : service["ports"].items)
        declared.insert(port["target"].scalar.toUShort());
    const QString port = backend.options.take("loadbalancer.server.port");
    router.port = port.isEmpty() && !declared.empty() ? *declared.begin() : port.toUShort();
    router.scheme = backend.options.take("loadbalancer.server.scheme");
    router.backend = networkOwnerOf(model, backend.service);
    for (const QString &option : backend.options.keys())
        context.warn(backend.at, "Traefik's option " + option + " is not supported");
    if (found.size() > 1 || (found.isEmpty() && !named.isEmpty()))
        router.obstacle = "it does not name one service of these labels";
    else if (router.port == 0)
        router.obstacle = "it needs the label traefik.http.services.NAME.loadbalancer.server.port";
}

QStringList namesIn(const QString &list)
{
    return list.toLower().remove(u' ').remove("@docker").split(u',', Qt::SkipEmptyParts);
}

Result<void> readMiddlewares(Router &router, const Sections &middlewares)
{
    QStringList pending = namesIn(router.labels.options.value("middlewares"));
    for (int count = 0; !pending.isEmpty(); ++count) {
        QD_TRY(require(count < kMaxMiddlewares, "it has more than 32 middlewares"));
        const QString name = pending.takeFirst();
        Variables settings = middlewares.value(name).options;
        QD_TRY(require(
            !settings.isEmpty(), "the project lacks its middleware " + name +
                                     "; copy its labels here, and write the host of another "
                                     "project's service as NAME.NAMESPACE"));
        pending = namesIn(settings.take("chain.middlewares")) + pending;
        settings.remove("redirectscheme.permanent");
        router.compresses |= !settings.keys().filter("compress").isEmpty();
        if (settings == Variables{{"redirectscheme.scheme", "https"}})
            router.onlyRedirects = !router.hasTls;
        else if (const auto added = routes::addMiddleware(router.options, settings); !added)
            return fail(added.error().during("its middleware " + name));
    }
    QD_TRY(routes::parseOptions(router.options));
    return {};
}

/// Any option that the ingress lacks may restrict access.
void readOptions(Router &router, const Sections &middlewares)
{
    const Variables &options = router.labels.options;
    for (const QString &option : options.keys()) {
        if (matchesWhole(option, R"(tls(\.certresolver|\.domains\[.*)?)"))
            router.hasTls |= options[option].toLower() != u"false";
        else if (!matchesWhole(option, "rule|service|entrypoints|middlewares"))
            router.obstacle = "its option \"" + option + "\" is not supported";
    }
    for (const QString &name : namesIn(options.value("entrypoints"))) {
        if (matchesWhole(name, "web-?secure|https"))
            router.hasTls = true;
        else if (!matchesWhole(name, "web|http"))
            router.obstacle = "its entry point " + name + " may not be public";
    }
    if (const auto read = readMiddlewares(router, middlewares); !read)
        router.obstacle = read.error().text();
}

void addRoute(Workload &w, const Router &router)
{
    const QString name = objectName(w.name + "-route-" + router.name);
    const QJsonObject spec{
        {"selector", w.labels()}, {"ports", QJsonArray{QJsonObject{{"port", router.port}}}}};
    w.addObject("Service", name, {{"spec", spec}});
    QJsonObject path{{"path", router.path}, {"pathType", router.isExact ? "Exact" : "Prefix"}};
    if (!router.isExact && routes::isRestricted(router.options)) // covers /admin.php too
        path["pathType"] = "ImplementationSpecific";
    kube::setAt(path, "backend.service.name", name);
    kube::setAt(path, "backend.service.port.number", router.port);
    QJsonObject ingress;
    for (const QString &host : router.hosts)
        append(
            ingress, "spec.rules",
            QJsonObject{{"host", host}, {"http", QJsonObject{{"paths", QJsonArray{path}}}}});
    if (router.hasTls)
        append(
            ingress, "spec.tls",
            QJsonObject{{"hosts", QJsonArray::fromStringList(router.hosts)}, {"secretName", name}});
    if (!router.scheme.isEmpty())
        kube::setEntry(
            ingress, "metadata.annotations", "quarterdeck/backend-protocol", router.scheme);
    routes::Declaration options = router.options;
    if (const QByteArray users = routes::moveUsersToSecret(options, name + "-users");
        !users.isEmpty())
        w.addObject(
            "Secret", name + "-users",
            {{"data", QJsonObject{{routes::kUsersKey, QString(users.toBase64())}}}});
    for (const auto &[option, value] : options.asKeyValueRange()) {
        if (w.context.spend(router.labels.at, value.size()))
            kube::setEntry(
                ingress, "metadata.annotations", routes::kAnnotationPrefix + option, value);
    }
    const bool isAsked = w.context.flag(w.model[kIngressKey]);
    kube::setEntry(
        ingress, "metadata.labels", kube::dockerview::kRouteLabel,
        isAsked ? kube::dockerview::kAsked : kube::dockerview::kYields);
    w.addObject("Ingress", name, ingress);
}

/// A service of a profile keeps running while that profile is not active.
bool keepsInactiveTraefik(const Context &context, const Value &model)
{
    QStringList inactive = context.project.services;
    for (const auto &[key, service] : model["services"].map())
        inactive.removeAll(objectName(key));
    const auto &host = context.options.host;
    return host && std::ranges::any_of(inactive, [&](const QString &name) {
               return host->traefikViews.contains(QString(context.project.name + u'/' + name));
           });
}

/// The user's own proxy that serves the labels; empty if the ingress does. A route of the ingress
/// would avoid whatever Traefik's own configuration adds, such as a login on an entry point.
QString otherProxyOf(Context &context, const Value &model)
{
    const Value &choice = model[kIngressKey];
    if (context.flag(choice))
        return {};
    if (hasOwnTraefik(context, model) || keepsInactiveTraefik(context, model))
        return "this project's Traefik";
    if (context.options.host && !context.options.host->traefik.isEmpty())
        return "the Traefik of " + context.options.host->traefik +
               (context.options.isCopy ? " from the original of this copy" : "");
    return choice ? "your own proxy" : "";
}

void nameHostsOfProxy(Context &context, const Value &model, const QString &proxy)
{
    static const QRegularExpression hosts(R"(Host(?:SNI)?\(([^)]*)\))");
    static const QRegularExpression punctuation("[`\" ]");
    for (const auto &[key, service] : model["services"].map()) {
        if (service["labels"]["traefik.enable"].accept("(?i)false|f|0"))
            continue;
        for (const auto &[label, rule] : service["labels"].map()) {
            if (!matchesWhole(label, R"((?i)traefik\.\w+\.routers\.[^.]+\.rule)"))
                continue;
            QStringList names;
            for (const auto &match : hosts.globalMatch(rule.text().left(kMaxRuleLength)))
                names += match.captured(1).remove(punctuation).split(u',');
            const QString subject =
                names.isEmpty() ? "The router " + label.section(u'.', 3, 3) : names.join(u", ");
            context.warn(rule, subject + " is served by " + proxy + ", and not by the ingress");
        }
    }
}

} // namespace

void convertRoutes(Context &context, Survey &survey, const Value &model)
{
    if (const QString proxy = otherProxyOf(context, model); !proxy.isEmpty())
        return nameHostsOfProxy(context, model, proxy);
    const QMap<QString, Sections> kinds = readSections(context, model);
    const Sections sections = kinds["routers"];
    std::vector<Router> routers;
    // Another router of the same host would serve the paths that a refused one protects.
    Variables refused; // the router by host
    for (auto each = sections.begin(); each != sections.end() && !context.error; ++each) {
        Router &router = routers.emplace_back(Router{each.key(), *each});
        readOptions(router, kinds["middlewares"]);
        readRule(router);
        if (!router.onlyRedirects && router.obstacle.isEmpty())
            readBackend(context, router, model, kinds["services"]);
        for (const QString &host : router.hosts.isEmpty() ? QStringList{"*"} : router.hosts) {
            if (context.spend(each->at, kFileCost) && !router.obstacle.isEmpty())
                refused[host] = router.name;
        }
    }
    // Of two routers with one rule, the first is served.
    std::stable_partition(routers.begin(), routers.end(), [](const Router &router) {
        return routes::isRestricted(router.options);
    });
    // The ingress redirects HTTP for a host with TLS, so a second router for that adds nothing.
    std::stable_partition(routers.begin(), routers.end(), std::mem_fn(&Router::hasTls));
    Variables served; // the backend by host and path
    for (Router &router : routers) {
        const QString target = router.backend + u':' + QString::number(router.port);
        const QString path = router.path + (router.isExact ? "$" : "");
        const auto refuse = [&router](const QString &why) {
            router.obstacle = router.obstacle.isEmpty() ? why : router.obstacle;
        };
        const QStringList named = std::exchange(router.hosts, {});
        for (const QString &host : named) {
            if (const QString other = refused.value(host, refused.value("*")); !other.isEmpty())
                refuse("it could receive the requests of the router " + other);
            else if (!served.contains(host + path) && router.onlyRedirects)
                refuse("it redirects to HTTPS, which no router serves");
            else if (!served.contains(host + path))
                router.hosts += host;
            else if (!router.onlyRedirects && served[host + path] != target)
                refuse("another router has the same rule");
        }
        if (!router.obstacle.isEmpty()) {
            const QString why = "No route for the router " + router.name + ": " + router.obstacle;
            context.warn(router.labels.at, why);
            for (const QString &host : named)
                context.project.unservedHosts.insert(
                    host, context.project.unservedHosts.value(host, why));
        }
        if (!router.obstacle.isEmpty() || router.hosts.isEmpty() || context.error)
            continue;
        for (const QString &host : std::as_const(router.hosts))
            served[host + path] = target;
        Workload owner{context,          survey,         model,
                       router.labels.at, router.backend, objectName(router.backend)};
        addRoute(owner, router);
        if (router.compresses)
            context.warn(router.labels.at, "The ingress does not compress responses");
        context.warn(
            router.labels.at, router.hosts.join(u", ") +
                                  " uses Quarterdeck's ingress (see qdctl ingress status); "
                                  "Traefik's own configuration does not apply");
    }
}

} // namespace qd::compose
