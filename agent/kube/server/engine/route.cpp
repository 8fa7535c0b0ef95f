// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/route.h"

#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/status.h"
#include "shared/net/http/url.h"

#include <algorithm>
#include <array>

namespace qd::kube::server {
namespace {

ApiResource subresourceOf(
    Kind kind, const QString &name, Endpoint endpoint, const QList<Verb> &verbs,
    const QString &kindName = {}, const QString &kindGroup = {})
{
    const Resource &parent = resourceOf(kind);
    return {parent.group, parent.plural, name, kindName.isEmpty() ? parent.kindName : kindName,
            endpoint,     verbs,         kind, parent.has(Resource::Namespaced),
            kindGroup};
}

ApiResource reviewResource(const QString &group, const QString &kindName)
{
    return {
        .group = group,
        .plural = kindName.toLower() + u's',
        .kindName = kindName,
        .endpoint = Endpoint::Review,
        .verbs = {Verb::Create},
        .namespaced = kindName.startsWith(u"Local")};
}

QList<ApiResource> buildApiResources()
{
    using enum Verb;
    const QList<Verb> edit{Get, Patch, Update};
    const QList<Verb> every{Create, Delete, DeleteCollection, Get, List, Patch, Update, Watch};
    const QList<Verb> connect{Create, Get};
    const QString authentication = "authentication.k8s.io";
    QList<ApiResource> all;
    for (const Resource &each : resources()) {
        if (each.has(Resource::Custom))
            break;
        QList<Verb> verbs = every;
        if (each.kind == Kind::Namespace)
            verbs.removeOne(DeleteCollection);
        all << subresourceOf(each.kind, {}, Endpoint::Object, verbs);
        if (each.has(Resource::Scale))
            all << subresourceOf(each.kind, "scale", Endpoint::Scale, edit, "Scale", "autoscaling");
        if (each.has(Resource::Status))
            all << subresourceOf(each.kind, "status", Endpoint::Status, edit);
        if (each.kindName == u"CertificateSigningRequest")
            all << subresourceOf(each.kind, "approval", Endpoint::Status, edit);
    }
    all << subresourceOf(Kind::Namespace, "finalize", Endpoint::Finalize, {Update})
        << subresourceOf(Kind::Pod, "attach", Endpoint::Connect, connect, "PodAttachOptions")
        << subresourceOf(Kind::Pod, "binding", Endpoint::Binding, {Create}, "Binding")
        << subresourceOf(Kind::Pod, "eviction", Endpoint::Eviction, {Create}, "Eviction", "policy")
        << subresourceOf(Kind::Pod, "exec", Endpoint::Connect, connect, "PodExecOptions")
        << subresourceOf(Kind::Pod, "log", Endpoint::Log, {Get})
        << subresourceOf(
               Kind::Pod, "portforward", Endpoint::Connect, connect, "PodPortForwardOptions")
        << subresourceOf(
               Kind::ServiceAccount, "token", Endpoint::Token, {Create}, "TokenRequest",
               authentication);
    const QList<Verb> read{Get, List};
    const QList<Verb> proxy{Create, Delete, Get, Patch, Update};
    const QString metrics = "metrics.k8s.io";
    all << subresourceOf(Kind::Pod, "ephemeralcontainers", Endpoint::EphemeralContainers, edit)
        << subresourceOf(Kind::Pod, "proxy", Endpoint::Proxy, proxy, "PodProxyOptions")
        << subresourceOf(Kind::Service, "proxy", Endpoint::Proxy, proxy, "ServiceProxyOptions")
        << subresourceOf(Kind::Node, "proxy", Endpoint::Proxy, {Get}, "NodeProxyOptions")
        << ApiResource{{}, "bindings", {}, "Binding", Endpoint::Binding, {Create}, Kind::Pod, true}
        << ApiResource{{}, "componentstatuses", {}, "ComponentStatus", Endpoint::Components, read}
        << subresourceOf(kinds::kAutoscaler, {}, Endpoint::Alias, every)
        << ApiResource{"events.k8s.io", "events", {},          "Event",
                       Endpoint::Alias, every,    Kind::Event, true}
        << ApiResource{metrics, "nodes", {}, "NodeMetrics", Endpoint::Metrics, read, Kind::Node}
        << ApiResource{metrics, "pods", {}, "PodMetrics", Endpoint::Metrics, read, Kind::Pod, true};
    for (const char *kindName : {"SelfSubjectReview", "TokenReview"})
        all << reviewResource(authentication, kindName);
    for (const char *kindName :
         {"LocalSubjectAccessReview", "SelfSubjectAccessReview", "SelfSubjectRulesReview",
          "SubjectAccessReview"})
        all << reviewResource("authorization.k8s.io", kindName);
    return all;
}

} // namespace

std::optional<Verb> verbOf(http::Method method, bool isNamed, bool watch)
{
    switch (method) {
    case http::Method::Get:
    case http::Method::Head:
        return watch ? Verb::Watch : isNamed ? Verb::Get : Verb::List;
    case http::Method::Post:
        return Verb::Create;
    case http::Method::Put:
        return isNamed ? std::optional(Verb::Update) : std::nullopt;
    case http::Method::Patch:
        return isNamed ? std::optional(Verb::Patch) : std::nullopt;
    case http::Method::Delete:
        return isNamed ? Verb::Delete : Verb::DeleteCollection;
    default:
        return std::nullopt;
    }
}

QString verbName(Verb verb)
{
    static constexpr std::array<const char *, kVerbCount> kNames{
        "create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"};
    return QLatin1String(kNames.at(size_t(verb)));
}

QString ApiResource::version() const
{
    if (custom)
        return custom->name();
    if (endpoint == Endpoint::Alias)
        return QStringLiteral("v1");
    return endpoint == Endpoint::Metrics ? QStringLiteral("v1beta1") : resourceOf(kind).version;
}

QString ApiResource::apiVersion() const
{
    return group.isEmpty() ? version() : group + u'/' + version();
}

QString ApiResource::name() const
{
    return subresource.isEmpty() ? plural : plural + u'/' + subresource;
}

const QList<ApiResource> &apiResources()
{
    static const QList<ApiResource> all = buildApiResources();
    return all;
}

QList<ApiResource> customResources(const ObjectPtr &definition)
{
    using enum Verb;
    const Kind kind = kinds::kindDefinedBy(*definition);
    const QList<Verb> edit{Get, Patch, Update};
    QList<ApiResource> all;
    for (const kinds::CustomVersion &version : kinds::servedVersions(definition)) {
        const auto add = [&](const ApiResource &resource) {
            all.emplace_back(resource).custom = version;
        };
        add(subresourceOf(
            kind, {}, Endpoint::Object,
            {Create, Delete, DeleteCollection, Get, List, Patch, Update, Watch}));
        if (valueAt(version.json, "subresources.scale").isObject())
            add(subresourceOf(kind, "scale", Endpoint::Scale, edit, "Scale", "autoscaling"));
        if (valueAt(version.json, "subresources.status").isObject())
            add(subresourceOf(kind, "status", Endpoint::Status, edit));
    }
    return all;
}

bool Route::isChange() const
{
    const Endpoint endpoint = resource->endpoint;
    if (endpoint == Endpoint::Review)
        return false;
    return endpoint == Endpoint::Connect ||
           (verb != Verb::Get && verb != Verb::List && verb != Verb::Watch);
}

Result<QStringList> splitPath(QByteArrayView path)
{
    if (path.size() > kMaxPathLength)
        return fail(badRequestError("the URL path is too long"));
    QStringList segments;
    for (const QByteArray &raw : path.toByteArray().split('/')) {
        const auto segment = http::percentDecoded(raw);
        if (!segment || *segment == "." || *segment == ".." || segment->contains('/') ||
            segment->contains('%') || segment->contains('\0'))
            return fail(badRequestError(
                "a path segment may not be '.' or '..', and may not contain '/' or '%'"));
        if (!segment->isEmpty())
            segments.append(QString::fromUtf8(*segment));
    }
    return segments;
}

bool isResourcePath(const QStringList &path)
{
    return (path.size() > 2 && path[0] == u"api") || (path.size() > 3 && path[0] == u"apis");
}

Result<Route>
parseRoute(http::Method method, const QStringList &path, bool watch, const State *state)
{
    if (!isResourcePath(path))
        return fail(unknownPathError());
    const bool isCore = path[0] == u"api";
    const QString group = isCore ? QString() : path[1];
    const QString &version = path[isCore ? 1 : 2];
    QStringList rest = path.mid(isCore ? 2 : 3);
    const bool isWatchPath = rest[0] == u"watch";
    if (isWatchPath)
        rest.removeFirst();
    Route route;
    if (rest.size() > 2 && rest[0] == u"namespaces" && rest[2] != u"status" &&
        rest[2] != u"finalize") {
        route.ns = rest[1];
        rest.remove(0, 2);
    }
    route.name = rest.value(1);
    const QString plural = rest.value(0);
    const QString subresource = rest.value(2);
    const ObjectPtr definition =
        state ? state->find({kinds::kDefinition, {}, plural + u'.' + group}) : nullptr;
    const QList<ApiResource> custom =
        definition ? customResources(definition) : QList<ApiResource>();
    const QList<ApiResource> &served = definition ? custom : apiResources();
    const auto found = std::ranges::find_if(served, [&](const ApiResource &each) {
        return each.plural == plural && each.subresource == subresource && each.group == group &&
               each.version() == version;
    });
    if (found == served.end() || (rest.size() > 3 && found->endpoint != Endpoint::Proxy))
        return fail(unknownPathError());
    route.proxiedSegments = rest.mid(3).size();
    if (definition)
        route.owned = std::make_shared<ApiResource>(*found);
    route.resource = definition ? route.owned.get() : &*found;
    const bool isNamed = !route.name.isEmpty();
    const bool lacksNamespace = found->namespaced && route.ns.isEmpty();
    if ((!found->namespaced && !route.ns.isEmpty()) || (lacksNamespace && isNamed))
        return fail(unknownPathError());
    if (found->endpoint == Endpoint::Proxy && method == http::Method::Options)
        method = http::Method::Get;
    const auto verb = verbOf(method, isNamed, isWatchPath || (watch && !isNamed));
    if (!verb || !found->verbs.contains(*verb) || (isWatchPath && verb != Verb::Watch) ||
        (verb == Verb::Create && isNamed && subresource.isEmpty()))
        return fail(methodNotAllowedError());
    route.verb = *verb;
    if (lacksNamespace && (route.isChange() || verb == Verb::Create))
        return fail(methodNotAllowedError());
    return route;
}

Error unknownPathError()
{
    Error error = statusError(404, "NotFound", "the server could not find the requested resource");
    return std::move(error).with("details", "{}"); // kubectl debug crashes without them
}

Error methodNotAllowedError()
{
    return statusError(
        405, "MethodNotAllowed", "the server does not allow this method on the requested resource");
}

} // namespace qd::kube::server
