// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/sources.h"

#include "agent/kube/core/system_namespace.h"
#include "agent/kube/docker_view/engine/traefik.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/ingress.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/protocol/upgrade/migration.h"

#include <QRegularExpression>
#include <QUrl>

namespace qd::ingress {
namespace {

constexpr qsizetype kMaxRoutesPerSource = 256;
constexpr qsizetype kMaxNotes = 8;
constexpr QLatin1String kClassAnnotation("kubernetes.io/ingress.class");
constexpr QLatin1String kNginxPrefix("nginx.ingress.kubernetes.io/");
/// ingress-nginx admits a burst of this many times the rate.
constexpr qint64 kNginxBurst = 5;

/// `common` has the backend and the options.
Route routeOf(const QString &host, const QString &path, bool exact, const Route &common)
{
    QString encoded = QString::fromLatin1(QUrl::toPercentEncoding(path, "/!$&'()*+,;=:@[]|"));
    encoded.replace("%25", "%"); // what is encoded already stays as it is
    if (!exact && !encoded.endsWith(u'/'))
        encoded += u'/';
    return {host, encoded, exact, common.backend, common.options};
}

/// cert-manager gives its solvers such a list, to override a controller's global one.
bool admitsEveryone(const QString &name, const QString &value)
{
    static const QRegularExpression list("/(white|allow)-?list(-source-range)?$");
    static const QRegularExpression everyone(R"((^|[, ])0\.0\.0\.0/0($|[, ]))");
    // For HAProxy Ingress, "!" starts an exception.
    return name.contains(list) && value.contains(everyone) && !value.contains(u'!');
}

/// Applies an annotation or a unit's option. False if the name is unknown.
bool applyOption(Source &source, Backend &backend, const QString &name, const QString &value)
{
    const auto isOneOf = [&name](const char *option, const char *ours, const char *nginx) {
        return name == QLatin1String(option) || name == "quarterdeck/" + QString(ours) ||
               name == "nginx.ingress.kubernetes.io/" + QString(nginx);
    };
    const QString word = value.trimmed().toLower();
    if (isOneOf("SSLRedirect", "ssl-redirect", "ssl-redirect")) {
        backend.httpsOnly = !QStringList{"false", "f", "0"}.contains(word);
        if (backend.httpsOnly && !QStringList{"true", "t", "1"}.contains(word))
            source.error = name + " must be true or false";
    } else if (isOneOf("Redirect", "redirect", "permanent-redirect")) {
        backend.redirect = value;
    } else if (isOneOf("BackendProtocol", "backend-protocol", "backend-protocol")) {
        backend.http2 = word == u"grpcs" || word == u"h2" ? std::optional(true) : std::nullopt;
        backend.protocol = word == u"grpc" ? "h2c" : word;
        if (backend.http2)
            backend.protocol = "https";
    } else if (isOneOf("Timeout", "timeout", "proxy-read-timeout")) {
        const int seconds = int(std::min<qint64>(routes::secondsOf(value), kMaxTimeoutSeconds));
        backend.timeoutSeconds = std::min(seconds, kDaySeconds);
        backend.longTimeoutSeconds = seconds > kDaySeconds ? std::optional(seconds) : std::nullopt;
    } else if (name == u"Issuer" || name == u"quarterdeck/issuer") {
        source.issuer = value == u"cluster" ? value : "none";
        if (source.issuer != value)
            source.error = name + " must be cluster or none";
    } else {
        return false;
    }
    return true;
}

/// `given` is spelled as in allow-list or AllowList. False if it is unknown.
bool declareOption(Source &source, Route &common, QString given, const QString &value)
{
    given = given.toLower().remove(u'-');
    for (const QString &name : routes::optionNames()) {
        if (QString(name).remove(u'-') != given || routes::isBackendOption(name))
            continue;
        common.declare(name, value.trimmed());
        if (routes::isConfidential(name))
            source.error = "Viewers could read a password here; name a Secret in auth-secret";
        return true;
    }
    return false;
}

QString withoutComments(QString text)
{
    static const QRegularExpression comment(R"(^\s*#.*$)", QRegularExpression::MultilineOption);
    return text.remove(comment).simplified();
}

/// Whether an auth-snippet only gives the verifier the request's host, as in authentik's manual.
/// Every verifier gets that header.
bool onlyForwardsHost(const Source &source, const QString &snippet)
{
    static const QRegularExpression directive(
        R"((?i)\Aproxy_set_header X-Forwarded-Host (?:\$(?:http_)?host|([\w.-]+)(?::\d+)?) ?;\z)");
    const auto match = directive.match(withoutComments(snippet));
    const QString host = match.captured(1).toLower();
    const auto hasHost = [&host](const QJsonObject &rule) { return rule["host"] == host; };
    return match.hasMatch() &&
           (host.isEmpty() ||
            std::ranges::all_of(kube::objectsAt(source.object->json, "spec.rules"), hasHost));
}

/// Applies an annotation of ingress-nginx. False if no option has its meaning.
bool applyNginx(Source &source, Route &common, const QString &name, QString value)
{
    static const kube::StringMap equivalents{
        {"allowlist-source-range", "allow-list"},
        {"whitelist-source-range", "allow-list"},
        {"denylist-source-range", "deny-list"},
        {"auth-secret", "auth-secret"},
        {"auth-realm", "auth-realm"},
        {"auth-url", "auth-url"},
        {"auth-signin", "auth-signin"},
        {"auth-response-headers", "auth-headers"},
        {"limit-rps", "rate-limit"},
        {"limit-rpm", "rate-limit"},
        {"proxy-body-size", "body-limit"},
        {"proxy-connect-timeout", "connect-timeout"}};
    // Annotations come in alphabetical order, so auth-secret and proxy-read-timeout are known.
    if (name == u"auth-type")
        return value == u"basic" && common.declared().contains("auth-secret");
    if (name == u"auth-snippet")
        return onlyForwardsHost(source, value);
    if (name == u"proxy-send-timeout") // one timeout covers both directions
        return routes::secondsOf(value) <=
                   common.backend.longTimeoutSeconds.value_or(common.backend.timeoutSeconds) ||
               applyOption(source, common.backend, "Timeout", value);
    const QString option = equivalents.value(name);
    if (option.isEmpty() || common.declared().contains(option))
        return matchesWhole(
            name + u'=' + value, "auth-method=GET|auth-secret-type=auth-file|use-regex=.*");

    if (option == u"auth-secret" && value.startsWith(source.ns + u'/'))
        value = value.section(u'/', 1);
    else if (option == u"auth-headers")
        value = withoutComments(value);
    else if (option == u"rate-limit")
        value =
            QStringLiteral("%1/%2").arg(value.toInt() * kNginxBurst).arg(kNginxBurst) + name.back();
    if (!routes::isRestriction(option) && !routes::parseOptions({{option, value}}))
        return false;
    common.declare(option, value);
    return true;
}

/// Returns what all routes of the Ingress have in common.
Route readAnnotations(Source &source)
{
    static const QRegularExpression routing(
        "ingress|haproxy|nginx|traefik|konghq|projectcontour|^quarterdeck/");
    static const QRegularExpression restriction(
        "auth|(white|black|allow|deny)-?list|snippet|middlewares|modsecurity|plugins");
    Route common{.backend = {source.ns}};
    for (const auto &[name, value] : std::as_const(source.annotations).asKeyValueRange()) {
        if (name.startsWith(u"cert-manager.io/"))
            source.issuer = "none";
        const QString last = name.section(u'/', 1);
        if (name.startsWith(routes::kAnnotationPrefix)) {
            if (common.options) // ours replaces that of ingress-nginx
                common.options->remove(last);
            if (declareOption(source, common, last, value))
                continue;
        }
        if (!name.contains(u'/') || name == kClassAnnotation ||
            name == kube::kOpenPortsAnnotation || name.startsWith(u"acme.cert-manager.io/") ||
            admitsEveryone(name, value) || applyOption(source, common.backend, name, value) ||
            !name.contains(routing))
            continue;
        if (name.startsWith(kNginxPrefix) &&
            (last == u"rewrite-target" || applyNginx(source, common, last, value.trimmed())))
            continue;
        if (name.contains(restriction))
            source.error = "The annotation " + name + " may restrict access, but is not supported";
        else
            source.notes << "The annotation " + name + " is ignored";
    }
    return common;
}

Route withService(Route route, const QJsonObject &reference)
{
    Backend &backend = route.backend;
    backend.service = kube::stringAt(reference, "service.name");
    backend.port = kube::stringAt(reference, "service.port.name");
    if (backend.port.isEmpty())
        backend.port = QString::number(kube::integerAt(reference, "service.port.number"));
    return route;
}

Route readPath(Source &source, const QString &host, const QJsonObject &entry, Route common)
{
    static const QRegularExpression pattern(R"(.?[*?{]|\.\+|[(^$[|\\])");
    // The two ways in which ingress-nginx strips a prefix: a path, and its rewrite-target.
    static const QRegularExpression stripping(
        R"(\A((?:/[\w.~-]+)*)(?:\(/\|\$\)\(\.\*\) /\$2|/\??\(\.\*\) /\$1)\z)");
    const QString type = kube::stringAt(entry, "pathType");
    QString path = kube::stringAt(entry, "path");
    common = withService(common, kube::objectAt(entry, "backend"));
    const QString rewrite = kNginxPrefix + QString("rewrite-target");
    const QString target = source.annotations.value(rewrite);
    if (const auto match = stripping.match(path + u' ' + target); match.hasMatch()) {
        if (match.capturedLength(1) > 0)
            common.declare("strip-prefix", match.captured(1));
        return routeOf(host, match.captured(1), false, common);
    }
    if (!target.isEmpty())
        source.notes << "The annotation " + rewrite + " is ignored";

    const qsizetype literal = type == u"Exact" ? -1 : path.indexOf(pattern);
    const bool isOurChoice = type == u"ImplementationSpecific";
    if (literal >= 0 && common.isRestricted()) {
        source.error = "A restricted path cannot be a pattern";
        path.truncate(path.contains(u'|') && !path.contains(u'(') ? 0 : literal);
    } else if (literal >= 0 && isOurChoice) {
        source.notes << "Paths are matched literally, not as patterns";
    }
    Route route = routeOf(host, path, type == u"Exact", common);
    // In nginx and Traefik, such a restriction of /admin also covers /admin.php.
    if (common.isRestricted() && (isOurChoice || literal >= 0) && !path.isEmpty() &&
        !path.endsWith(u'/'))
        route.path.chop(1);
    return route;
}

void readRules(Source &source, const Route &common)
{
    const QJsonObject fallback = kube::objectAt(source.object->json, "spec.defaultBackend");
    QList<QJsonObject> rules = kube::objectsAt(source.object->json, "spec.rules");
    if (rules.isEmpty())
        rules.append(QJsonObject());
    QSet<QString> hosts;
    for (const QJsonObject &rule : std::as_const(rules)) {
        const QString host =
            kube::stringAt(rule, "host").isEmpty() ? kAnyHost : kube::stringAt(rule, "host");
        for (const QJsonObject &entry : kube::objectsAt(rule, "http.paths")) {
            if (source.routes.size() > kMaxRoutesPerSource)
                return;
            source.routes << readPath(source, host, entry, common);
        }
        if (!fallback.isEmpty() && !hosts.contains(host))
            source.routes << Route{
                host, {}, false, withService(common, fallback).backend, common.options};
        hosts.insert(host);
    }
}

void readTls(Source &source)
{
    const bool namesNoHost =
        std::ranges::count(source.routes, kAnyHost, &Route::host) == source.routes.size();
    const QList<Route> general = namesNoHost ? source.routes : QList<Route>();
    qsizetype names = 0;
    for (const QJsonObject &entry : kube::objectsAt(source.object->json, "spec.tls")) {
        const Source::Tls tls{kube::stringAt(entry, "secretName"), kube::stringsAt(entry, "hosts")};
        names += std::max<qsizetype>(tls.hosts.size(), 1);
        if (names > kMaxRoutesPerSource) {
            source.error = "It has more than 256 TLS hosts";
            return;
        }
        if (tls.secret.isEmpty())
            source.notes << "A TLS entry without secretName is ignored";
        else
            source.tls << tls;
        // A certificate is served only for a host that has routes.
        for (const QString &host : tls.hosts) {
            for (const Route &route : general)
                source.routes << Route{host, route.path, route.exact, route.backend, route.options};
        }
    }
}

Source withinLimits(Source source)
{
    if (source.routes.size() > kMaxRoutesPerSource) {
        source.error = "It has more than 256 routes";
        source.routes.resize(kMaxRoutesPerSource);
    }
    source.notes.removeDuplicates();
    if (const qsizetype more = source.notes.size() - kMaxNotes; more > 0)
        source.notes = source.notes.first(kMaxNotes) << QStringLiteral("and %1 more").arg(more);
    return source;
}

/// Leaves out the routes from labels that the user's own Traefik serves, because they would avoid a
/// login on its entry point. It does not depend on whether that Traefik runs, or still exists.
QList<Source> withoutTraefiksRoutes(QList<Source> sources, const kube::State &state)
{
    namespace view = kube::dockerview;
    QHash<QString, QString> reasons; // by the name of a source that yields
    for (const Source &source : std::as_const(sources)) {
        const QString traefik = view::traefikFor(state, source.object->json);
        if (!traefik.isEmpty())
            reasons[source.name] = "It is served by the Traefik of " + traefik;
        else if (view::isWithheld(source.object->json))
            reasons[source.name] = "It was left to a Traefik; deploy its application again";
    }
    if (reasons.isEmpty())
        return sources;
    const auto yields = [&](const Source &source) { return reasons.contains(source.name); };
    QSet<std::pair<QString, QString>> remainingHosts;
    for (const Source &source : std::as_const(sources)) {
        for (const Route &route : yields(source) ? QList<Route>() : source.routes)
            remainingHosts.insert({source.ns, route.host});
    }

    QList<Source> kept;
    for (Source &source : sources) {
        // Another route of its host would get the requests that this one restricts.
        const auto guardsHost = [&](const Route &route) {
            return route.isRestricted() && remainingHosts.contains({source.ns, route.host});
        };
        if (yields(source) && std::ranges::none_of(source.routes, guardsHost))
            continue;
        if (yields(source))
            source.error = reasons[source.name];
        kept << source;
    }
    return kept;
}

} // namespace

Result<void> checkUsable(const Source &source, const Route &route)
{
    QD_TRY(require(source.error.isEmpty(), source.error));
    QD_TRY(routes::parseOptions(route.declared()));
    return checkBackend(route.backend);
}

QString classOf(const kube::Object &ingress, const QString &defaultClass)
{
    QStringList classes{
        kube::stringAt(ingress.json, "spec.ingressClassName"),
        kube::annotationOf(ingress.json, kClassAnnotation), defaultClass};
    classes.removeAll(QString());
    return classes.value(0);
}

QList<Source> ingressSources(const kube::State &state, const QStringList &adopted)
{
    using namespace kube::kinds;
    const QString defaultClass = defaultClassOf(state, kIngressClass, kDefaultIngressAnnotation);
    const upgrade::History history = kube::upgradeHistoryOf(state);
    QList<Source> sources;
    for (const auto &[key, object] : state.all(kIngress)) {
        const QString name = classOf(*object, defaultClass);
        const kube::ObjectPtr chosen = state.find({kIngressClass, {}, name});
        const bool isOurs = chosen
                                ? kube::stringAt(chosen->json, "spec.controller") == kControllerName
                                : name == kClassName;
        if (!isOurs && !adopted.contains(name))
            continue;
        Source source{"ingress/" + key.ns + u'/' + key.name, key.ns, object};
        source.annotations = kube::stringMapAt(
            upgrade::untilMigration(history, object->json), "metadata.annotations");
        readRules(source, readAnnotations(source));
        readTls(source);
        sources << withinLimits(source);
    }
    std::ranges::stable_sort(sources, {}, [](const Source &each) {
        return kube::stringAt(each.object->json, "metadata.creationTimestamp");
    });
    return withoutTraefiksRoutes(sources, state);
}

std::optional<Source> unitSource(const QString &unit, const QString &text, const QStringList &ips)
{
    if (!text.contains(u"[X-Ingress]"))
        return {};
    const unitfile::UnitFile file = unitfile::parse(text.toUtf8());
    if (!file.sections.contains(u"X-Ingress"))
        return {};
    Source source{"unit/" + unit};
    Route common;
    Backend &backend = common.backend;
    QStringList hosts;
    kube::StringMap values{
        {"Path", "/"},
        {"Port", ""},
        {"RestrictedPort", ""},
        {"TLSSecret", ""},
        {"Namespace", "default"}};
    for (const unitfile::Option &option : file.options) {
        if (option.section != u"X-Ingress")
            continue;
        const auto value = unitfile::expandSpecifiers(option.value, {unit});
        if (!value)
            source.error = visible(value.error().text().left(200));
        else if (option.name == u"Host")
            hosts += value->simplified().split(u' ', Qt::SkipEmptyParts);
        else if (values.contains(option.name))
            values[option.name] = *value;
        else if (
            !applyOption(source, backend, option.name, *value) &&
            !declareOption(source, common, option.name, *value))
            source.notes << "The option " + visible(option.name.left(64)) + " is ignored";
    }
    // With RestrictedPort=, a misspelled restriction closes the route instead of being ignored.
    const QString restrictedPort = values["RestrictedPort"];
    if (common.isRestricted() && !values["Port"].isEmpty())
        source.error = "With a restriction, write RestrictedPort= in place of Port=";
    else if (!restrictedPort.isEmpty() && (!common.isRestricted() || !source.notes.isEmpty()))
        source.error = "RestrictedPort= needs a restriction, and allows no unknown option";
    backend.port =
        QString::number((restrictedPort.isEmpty() ? values["Port"] : restrictedPort).toUShort());
    if (backend.port == u"0" && backend.redirect.isEmpty())
        source.error = "Port= must be a number from 1 to 65535";
    for (const QString &ip : ips)
        backend.addresses << ip + u':' + backend.port;

    const QString secret = values["TLSSecret"];
    source.ns = kube::isDnsLabel(values["Namespace"]) ? values["Namespace"] : "default";
    if (source.ns != values["Namespace"] || (!secret.isEmpty() && !kube::isDnsSubdomain(secret)))
        source.error = "Namespace= and TLSSecret= must be Kubernetes names";
    else if (!secret.isEmpty())
        source.tls << Source::Tls{secret, {}};
    if (hosts.isEmpty()) // reported as an invalid host
        hosts << QString();
    for (const QString &host : hosts.mid(0, kMaxRoutesPerSource + 1))
        source.routes << routeOf(host, values["Path"].left(2048), false, common);
    return withinLimits(source);
}

} // namespace qd::ingress
