// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/logins.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

namespace qd::ingress {
namespace {

/// On a Service: the namespaces whose routes may use it, or "*".
constexpr char kAuthForAnnotation[] = "quarterdeck/auth-for";

QStringList listedIn(const kube::Object &service, const char *annotation)
{
    return kube::annotationOf(service.json, annotation).toLower().remove(u' ').split(u',');
}

bool servesPath(const Route &route, const QString &path)
{
    return route.exact ? route.path == path : QString(path + u'/').startsWith(route.path);
}

/// The backend that a request for this URL would reach, if the namespace may skip its checks.
Result<Backend>
backendAt(const QString &host, const QString &path, const QString &ns, const QList<Route> &served)
{
    const Route *best = nullptr;
    const auto rank = [](const Route &route) { return std::pair(route.exact, route.path.size()); };
    for (const Route &route : served) {
        if (route.host == host && servesPath(route, path) && (!best || rank(route) > rank(*best)))
            best = &route;
    }
    QD_TRY(require(best, "No route serves " + host + "; see qdctl ingress forward"));
    const routes::Declaration options = best->declared();
    QD_TRY(require(
        !options.contains("auth-url") && !options.contains("auth-secret") &&
            !options.contains("strip-prefix") && best->backend.redirect.isEmpty() &&
            (!best->isRestricted() || best->backend.ns == ns),
        "The route of " + host + " is itself restricted, or changes the path"));
    return best->backend;
}

kube::ObjectPtr findService(const kube::State &state, const QString &ns, const QString &name)
{
    if (kube::ObjectPtr service = state.find({kube::Kind::Service, ns, name}))
        return service;
    for (const kube::ObjectPtr &service : state.inNamespace(kube::Kind::Service, ns)) {
        if (listedIn(*service, "quarterdeck/dns-aliases").contains(name))
            return service;
    }
    return {};
}

Result<Backend>
serviceAt(const QUrl &url, const QString &ns, const QList<Route> &served, const kube::State &state)
{
    const QStringList labels = url.host().split(u'.');
    const kube::ObjectPtr service = findService(state, labels.value(1, ns), labels.first());
    QD_TRY(require(
        bool(service),
        "There is no Service " + url.host() + "; name another namespace's as NAME.NAMESPACE"));
    Backend backend{service->key.ns, service->key.name};
    backend.port = QString::number(url.port(url.scheme() == u"https" ? 443 : 80));
    backend.protocol = url.scheme();
    const QJsonObject selector = kube::objectAt(service->json, "spec.selector");
    if (!selector.isEmpty() && kube::stringAt(service->json, "spec.clusterIP") == u"None")
        backend.isPodPort = true;
    const QStringList admitted = listedIn(*service, kAuthForAnnotation);
    if (backend.ns == ns || admitted.contains(ns) || admitted.contains(u"*"))
        return backend;
    // A domain has a Service of its own, with the same selector.
    for (const Route &route : served) {
        if (route.backend.ns != backend.ns || route.backend.port != backend.port)
            continue;
        const auto other = state.find({kube::Kind::Service, backend.ns, route.backend.service});
        if (!other || selector.isEmpty() ||
            kube::objectAt(other->json, "spec.selector") != selector)
            continue;
        if (auto open = backendAt(route.host, url.path(), ns, served); open == route.backend)
            return open;
    }
    return invalid(
        url.host() + " needs a public route, or the annotation " + kAuthForAnnotation + u'=' + ns);
}

} // namespace

void resolveUsers(Source &source, const kube::State &state)
{
    const QString name = source.routes.value(0).declared().value("auth-secret");
    if (name.isEmpty() || !source.error.isEmpty())
        return;
    const kube::ObjectPtr secret = state.find({kube::Kind::Secret, source.ns, name});
    const kube::StringMap data =
        secret ? kube::stringMapAt(secret->json, "data") : kube::StringMap();
    const QString file = QByteArray::fromBase64(data.value(routes::kUsersKey).toLatin1());
    const auto parsed = routes::parseOptions({{"users", file}});
    if (!parsed) {
        source.error =
            "Secret " + name + ": " +
            (file.isEmpty() ? "It is missing, or lacks the key auth" : parsed.error().text());
        return;
    }
    // Viewers see a digest of the table. With the UID in it, that cannot confirm a guessed
    // password.
    QString users = u'#' + secret->uid;
    for (const auto &[user, hash] : parsed->users.asKeyValueRange())
        users += u'\n' + user + u':' + hash;
    for (Route &route : source.routes)
        route.declare("users", users);
}

Result<Backend> findVerifier(
    const Route &route, const QString &ns, const QUrl &url, const QList<Route> &served,
    const kube::State &state)
{
    // Another spelling could lead past the restriction of one path.
    QD_TRY(require(
        matchesWhole(url.path(QUrl::FullyEncoded), R"((/\w[\w.-]*)*/?)"), "Its path is not plain"));
    const QString host = url.host() == routes::kOwnHost ? route.host : url.host();
    // The form of the name decides, so that no namespace can stand in for a missing Service.
    if (host != route.host && matchesWhole(host, R"([^.]+(\.[^.]+(\.svc(\..*)?)?)?)"))
        return serviceAt(url, ns, served, state);
    auto backend = backendAt(host, url.path(), ns, served);
    QD_TRY(backend);
    // The verifier's own route is missing, and many sites respond to any path with 200.
    const auto target = [](const Backend &each) {
        return std::tie(each.ns, each.service, each.port);
    };
    QD_TRY(require(target(*backend) != target(route.backend), "It leads to the site itself"));
    return backend;
}

} // namespace qd::ingress
