// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/sources.h"

#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/ingress.h"
#include "shared/base/visible.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/unitfile/specifier.h"
#include "shared/formats/unitfile/unit_file.h"

#include <QRegularExpression>
#include <QUrl>

namespace qd::ingress {
namespace {

constexpr qsizetype kMaxRoutesPerSource = 256;
constexpr qsizetype kMaxNotes = 8;
constexpr QLatin1String kClassAnnotation("kubernetes.io/ingress.class");

Route routeOf(const QString &host, const QString &path, bool exact, const Backend &backend)
{
    QString encoded = QString::fromLatin1(QUrl::toPercentEncoding(path, "/!$&'()*+,;=:@[]|"));
    encoded.replace("%25", "%"); // what is encoded already stays as it is
    if (!exact && !encoded.endsWith(u'/'))
        encoded += u'/';
    return {host, encoded, exact, backend};
}

/// Seconds, or a number with the unit s, m, h or d. 0 if it is invalid.
int timeoutSecondsOf(const QString &text)
{
    static const QRegularExpression form(R"(\A([0-9]{1,12})([smhd]?)\z)");
    static const QHash<QString, int> units{{"m", 60}, {"h", 3'600}, {"d", kDaySeconds}};
    const QRegularExpressionMatch match = form.match(text.trimmed());
    const qint64 count = match.hasMatch() ? match.captured(1).toLongLong() : text.toInt();
    return int(
        std::clamp<qint64>(count * units.value(match.captured(2), 1), 0, kMaxTimeoutSeconds));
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
        const int seconds = timeoutSecondsOf(value);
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

Backend readAnnotations(Source &source)
{
    static const QRegularExpression routing(
        "ingress|haproxy|nginx|traefik|konghq|projectcontour|^quarterdeck/");
    static const QRegularExpression restriction(
        "auth|(white|black|allow|deny)-?list|snippet|middlewares|modsecurity|plugins");
    Backend backend{source.ns};
    const kube::StringMap annotations =
        kube::stringMapAt(source.object->json, "metadata.annotations");
    for (const auto &[name, value] : annotations.asKeyValueRange()) {
        if (name.startsWith(u"cert-manager.io/"))
            source.issuer = "none";
        if (!name.contains(u'/') || name == kClassAnnotation ||
            name.startsWith(u"acme.cert-manager.io/") || admitsEveryone(name, value) ||
            applyOption(source, backend, name, value) || !name.contains(routing))
            continue;
        if (name.contains(restriction))
            source.error = "The annotation " + name + " may restrict access, but is not supported";
        else
            source.notes << "The annotation " + name + " is ignored";
    }
    return backend;
}

Backend withService(Backend backend, const QJsonObject &reference)
{
    backend.service = kube::stringAt(reference, "service.name");
    backend.port = kube::stringAt(reference, "service.port.name");
    if (backend.port.isEmpty())
        backend.port = QString::number(kube::integerAt(reference, "service.port.number"));
    return backend;
}

void readRules(Source &source, const Backend &options)
{
    static const QRegularExpression pattern("[*(^$]");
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
            const QString type = kube::stringAt(entry, "pathType");
            const QString path = kube::stringAt(entry, "path");
            if (type == u"ImplementationSpecific" && path.contains(pattern))
                source.notes << "Paths are matched literally, not as patterns";
            source.routes << routeOf(
                host, path, type == u"Exact",
                withService(options, kube::objectAt(entry, "backend")));
        }
        if (!fallback.isEmpty() && !hosts.contains(host))
            source.routes << Route{host, {}, false, withService(options, fallback)};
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
                source.routes << Route{host, route.path, route.exact, route.backend};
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

} // namespace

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
        readRules(source, readAnnotations(source));
        readTls(source);
        sources << withinLimits(source);
    }
    std::ranges::stable_sort(sources, {}, [](const Source &each) {
        return kube::stringAt(each.object->json, "metadata.creationTimestamp");
    });
    return sources;
}

std::optional<Source> unitSource(const QString &unit, const QString &text, const QStringList &ips)
{
    if (!text.contains(u"[X-Ingress]"))
        return {};
    const unitfile::UnitFile file = unitfile::parse(text.toUtf8());
    if (!file.sections.contains(u"X-Ingress"))
        return {};
    Source source{"unit/" + unit};
    Backend backend;
    QStringList hosts;
    kube::StringMap values{
        {"Path", "/"}, {"Port", ""}, {"TLSSecret", ""}, {"Namespace", "default"}};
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
        else if (!applyOption(source, backend, option.name, *value))
            source.notes << "The option " + visible(option.name.left(64)) + " is ignored";
    }
    backend.port = QString::number(values["Port"].toUShort());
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
        source.routes << routeOf(host, values["Path"].left(2048), false, backend);
    return withinLimits(source);
}

} // namespace qd::ingress
