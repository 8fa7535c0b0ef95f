// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/forwards.h"

#include "agent/kube/kinds/ingress.h"
#include "agent/operations/ingress/engine/detours.h"
#include "agent/operations/ingress/engine/sources.h"
#include "agent/operations/ingress/engine/trust.h"
#include "agent/operations/ingress/forward_trust.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/outside_services.h"
#include "shared/formats/kube/status.h"

#include <QHostAddress>
#include <QUrl>

namespace qd::ingress {
namespace {

using kube::setAt;

Result<QUrl> forwardTarget(const QString &text)
{
    QUrl url(text.contains(u"://") ? text : "http://" + text, QUrl::StrictMode);
    url.setPort(url.port(url.scheme() == u"https" ? 443 : 80));
    QD_TRY(require(
        QStringList{"http", "https"}.contains(url.scheme()) && isServerAddress(url.authority()) &&
            text.contains(url.host()) && url.path().size() <= 1 && !url.hasQuery(),
        "Invalid target; expected an IPv4 address without a path, such as "
        "http://192.168.1.5:5000"));
    QD_TRY(require(
        QHostAddress(url.host()).isGlobal(),
        "The target cannot be a loopback, link-local or multicast address"));
    return url;
}

QJsonObject forwardIngress(const QString &host, const QString &scheme, bool hasTls)
{
    const QString name = forwardKey(host).name;
    QJsonObject path{{"path", "/"}, {"pathType", "Prefix"}};
    setAt(path, "backend.service.name", name);
    setAt(path, "backend.service.port.name", "web");
    QJsonObject rule{{"host", host}};
    setAt(rule, "http.paths", QJsonArray{path});
    QJsonObject ingress{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "Ingress"}};
    kube::setEntry(ingress, "metadata.annotations", "quarterdeck/backend-protocol", scheme);
    setAt(ingress, "spec.ingressClassName", kClassName);
    setAt(ingress, "spec.rules", QJsonArray{rule});
    const QJsonObject tls{{"hosts", QJsonArray{host}}, {"secretName", name}};
    if (hasTls)
        setAt(ingress, "spec.tls", QJsonArray{tls});
    return ingress;
}

struct OptionChanges {
    QJsonObject patch;               ///< a merge patch of the Ingress
    std::optional<QByteArray> users; ///< the new content of its Secret
};

/// Fails unless the options of `ingress` are valid afterwards.
Result<OptionChanges>
optionChanges(const QJsonObject &ingress, routes::Declaration given, const QString &secret)
{
    OptionChanges changes;
    routes::Declaration merged;
    for (const QString &name : routes::optionNames())
        merged[name] = kube::annotationOf(ingress, routes::kAnnotationPrefix + name);
    merged.insert(given);
    if (given.contains("password") || given.contains("users")) {
        given.insert("auth-secret", given.value("auth-secret")); // removes the former users
        changes.users = routes::moveUsersToSecret(given, secret);
        merged.insert(given);
    }
    merged.removeIf([](routes::Declaration::iterator each) {
        return each->isEmpty() && routes::optionNames().contains(each.key());
    });
    QD_TRY(routes::parseOptions(merged));
    QJsonObject annotations;
    for (const auto &[name, value] : given.asKeyValueRange())
        annotations[routes::kAnnotationPrefix + name] = value.isEmpty() ? QJsonValue() : value;
    changes.patch["metadata"] = QJsonObject{{"annotations", annotations}};
    return changes;
}

QJsonObject metadataOwnedBy(const kube::Object &ingress)
{
    const QJsonObject owner{
        {"apiVersion", "networking.k8s.io/v1"},
        {"kind", "Ingress"},
        {"name", ingress.key.name},
        {"uid", ingress.uid}};
    return {{"ownerReferences", QJsonArray{owner}}};
}

QJsonObject usersSecret(const kube::Object &ingress, const QByteArray &users)
{
    QJsonObject secret{{"apiVersion", "v1"}, {"kind", "Secret"}};
    secret["metadata"] = metadataOwnedBy(ingress);
    kube::setEntry(secret, "data", routes::kUsersKey, QString(users.toBase64()));
    return secret;
}

using KindAndObject = std::pair<kube::Kind, QJsonObject>;

/// Takes the two options that are stored on the Service. Those of a target with TLS stay.
TrustOptions
takeTrustOptions(routes::Declaration &options, const kube::State &state, const kube::Key &key)
{
    const kube::ObjectPtr ingress = state.find(key);
    const kube::ObjectPtr service = state.find({kube::Kind::Service, key.ns, key.name});
    const bool hadTls = ingress && service && kube::usesTlsToBackend(ingress->json);
    const auto take = [&](const QString &annotation) {
        const QString name = annotation.section(u'/', 1);
        if (options.contains(name))
            return options.take(name);
        return hadTls ? kube::annotationOf(service->json, annotation) : QString();
    };
    return {take(kube::kBackendCaAnnotation), take(kube::kBackendNameAnnotation)};
}

QList<KindAndObject> forwardBackend(
    const kube::Object &ingress, const QUrl &target, const QStringList &via,
    const TrustOptions &trust)
{
    const QJsonObject metadata = metadataOwnedBy(ingress);
    const QJsonArray ports{QJsonObject{{"name", "web"}, {"port", target.port()}}};
    QJsonObject service{{"apiVersion", "v1"}, {"kind", "Service"}, {"metadata", metadata}};
    service["spec"] = QJsonObject{{"clusterIP", "None"}, {"ports", ports}};
    kube::setEntry(service, "metadata.annotations", kViaAnnotation, via.join(u','));
    kube::setEntry(service, "metadata.annotations", kube::kBackendCaAnnotation, trust.ca);
    kube::setEntry(service, "metadata.annotations", kube::kBackendNameAnnotation, trust.name);
    QJsonObject slice{
        {"apiVersion", "discovery.k8s.io/v1"},
        {"kind", "EndpointSlice"},
        {"metadata", metadata},
        {"addressType", "IPv4"},
        {"ports", ports}};
    slice["endpoints"] = QJsonArray{QJsonObject{{"addresses", QJsonArray{target.host()}}}};
    kube::setEntry(slice, "metadata.labels", "kubernetes.io/service-name", ingress.key.name);
    return {{kube::Kind::Service, service}, {kube::Kind::EndpointSlice, slice}};
}

} // namespace

kube::Key forwardKey(const QString &host)
{
    return {kube::kinds::kIngress, "default", "forward-" + digestOf(host.toUtf8()).left(10)};
}

Task<> setForward(kube::Context context, control::NodeLookup nodes, api::IngressForward request)
{
    const QString host = request.host.toLower();
    QD_CO_TRY(require(kube::isDnsSubdomain(host), "Invalid domain; expected nas.example.com"));
    QD_CO_TRY_ASSIGN(target, forwardTarget(request.target));
    for (QString &node : request.via) {
        QD_CO_TRY_ASSIGN(id, nodes.find(node));
        node = nodes.nameOf(*id);
    }
    const kube::Key key = forwardKey(host);
    const QString secret = key.name + "-users";
    Result<TrustOptions> trust = takeTrustOptions(request.options, context.state(), key);
    const QString protocol = request.options.value("backend-protocol", target->scheme());
    if (matchesWhole(protocol, kube::kTlsProtocols))
        trust = co_await settleTrust(*target, host, *trust);
    QD_CO_TRY(trust);
    QD_CO_TRY(parseTrust(trust->ca, trust->name));
    const kube::ObjectPtr old = context.state().find(key);
    QD_CO_TRY_ASSIGN(
        changes, optionChanges(old ? old->json : QJsonObject(), request.options, secret));
    const auto apply = [&](kube::Kind kind, QJsonObject object) {
        const QString name = kind == kube::Kind::Secret ? secret : key.name;
        setAt(object, "metadata.name", name);
        setAt(object, "metadata.namespace", key.ns);
        return context.api.patch(
            {kind, key.ns, name}, kube::PatchType::Apply, object,
            {.manager = "ingress-forward", .force = true});
    };
    const QJsonObject ingress = forwardIngress(host, target->scheme(), !request.httpOnly);
    QD_CO_TRY_ASSIGN(written, co_await apply(kube::kinds::kIngress, ingress));
    if (const auto users = changes->users)
        QD_CO_TRY(co_await apply(kube::Kind::Secret, usersSecret(*written->object, *users)));
    // The backend comes last, so that it is never served without its restrictions.
    auto patching = context.api.patch(
        key, kube::PatchType::Merge, changes->patch, {.manager = "ingress-options"});
    QD_CO_TRY(co_await patching);
    const QList<KindAndObject> backend =
        forwardBackend(*written->object, *target, request.via, *trust);
    for (const KindAndObject &part : backend)
        QD_CO_TRY(co_await apply(part.first, part.second));
    co_return {};
}

Task<> removeForward(kube::Context context, api::IngressHost request)
{
    auto removal = context.api.remove(forwardKey(request.host.toLower()), {});
    const auto removed = co_await removal;
    if (!removed && kube::hasReason(removed.error(), "NotFound"))
        co_return fail(code::notFound, "That domain is not forwarded; see qdctl ingress routes");
    QD_CO_TRY(removed);
    co_return {};
}

} // namespace qd::ingress
