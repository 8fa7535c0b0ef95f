// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/api_services.h"

#include "agent/kube/kinds/api_service.h"
#include "agent/kube/registry/webhook_client.h"
#include "agent/kube/server/token_issuer.h"
#include "shared/async/run_all.h"
#include "shared/async/timeout.h"
#include "shared/formats/kube/status.h"

#include <QSslKey>

// The holder of a console's certificate chooses its name, so extension servers must not trust the
// cluster's CA. They get a CA that has signed one certificate, and whose key was then discarded.
namespace qd::kube::server {
namespace {

const Key kProxyNamespace{Kind::Namespace, {}, "kube-system"};
const Key kProxyConfig{Kind::ConfigMap, "kube-system", kinds::kProxyConfigMap};
const QString kProxyCertificate = QStringLiteral("quarterdeck/client-certificate");
constexpr std::chrono::seconds kAvailabilityTimeout{5};
constexpr qsizetype kMaxDiscoveryBytes = 4 << 20;

/// That certificate's key is derived from the CA's, so every voter has it and nothing stores it.
QByteArray proxyKeyOf(const security::Authority &authority)
{
    return security::deriveKey(authority.keyPem(), "front proxy");
}

Result<QJsonObject> makeProxyConfig(const security::Authority &authority)
{
    const security::Subject subject{
        {security::Identity::Kind::Person, {}, security::Role::Viewer, "front-proxy-client"}, {}};
    QD_TRY_ASSIGN(issuer, security::Authority::create("front-proxy"));
    QD_TRY_ASSIGN(
        certificate,
        issuer->issueForKey(
            proxyKeyOf(authority), subject, security::Validity::days(security::kAuthorityDays)));
    const QString bundle = QString::fromLatin1(issuer->certificatePem());
    QJsonObject config{
        {"data", QJsonObject{
                     {"client-ca-file", bundle},
                     {"requestheader-client-ca-file", bundle},
                     {"requestheader-allowed-names", R"(["front-proxy-client"])"},
                     {"requestheader-username-headers", R"(["X-Remote-User"])"},
                     {"requestheader-group-headers", R"(["X-Remote-Group"])"},
                     {"requestheader-extra-headers-prefix", R"(["X-Remote-Extra-"])"}}}};
    setEntry(config, "metadata.annotations", kProxyCertificate, QString::fromLatin1(*certificate));
    setEntry(config, "metadata.annotations", kIssuerAnnotation, issuerIdOf(authority));
    return config;
}

Task<> publishProxyConfig(Context context, security::Authority authority)
{
    const ObjectPtr current = context.state().find(kProxyConfig);
    if (current && annotationOf(current->json, kIssuerAnnotation) == issuerIdOf(authority))
        co_return {};
    QD_CO_TRY_ASSIGN(config, makeProxyConfig(authority));
    auto write = context.api.patch(
        kProxyConfig, PatchType::Apply, *config, {.manager = "kube-apiserver", .force = true});
    QD_CO_TRY(co_await write);
    co_return {};
}

Task<QJsonObject> availabilityOf(Context context, ObjectPtr service, security::Authority authority)
{
    if (!kinds::isForwarded(*service))
        co_return makeCondition(
            "Available", "True", "Local", "Local APIServices are always available");
    const auto place = extensionServerOf(context.state(), *service, authority);
    if (!place)
        co_return makeCondition(
            "Available", "False",
            hasReason(place.error(), "NotFound") ? "ServiceNotFound" : "MissingEndpoints",
            place.error().text());
    const QString path = "/apis/" + stringAt(service->json, "spec.group") + u'/' +
                         stringAt(service->json, "spec.version");
    const QByteArray request = http::formatRequest(
        "GET", path.toLatin1(), place->serverName.toLatin1(),
        "X-Remote-User: system:kube-aggregator\r\nX-Remote-Group: system:masters\r\n");
    auto exchange = withTimeout(
        http::fetch(*place, request, {0, 0, 0}, kMaxDiscoveryBytes), kAvailabilityTimeout);
    const auto response = co_await exchange;
    if (response && response->status / 100 == 2)
        co_return makeCondition("Available", "True", "Passed", "all checks passed");
    co_return makeCondition(
        "Available", "False", "FailedDiscoveryCheck",
        "failing or missing response from " + place->serverName + ": " +
            (response ? QStringLiteral("status %1").arg(response->status)
                      : response.error().text()));
}

Task<> checkApiService(Context context, ObjectPtr service, security::Authority authority)
{
    QD_CO_TRY_ASSIGN(condition, co_await availabilityOf(context, service, std::move(authority)));
    const Mutation mutation = [&](QJsonObject &object) {
        setCondition(object, *condition, context.nowMs());
        return Result<void>();
    };
    QD_CO_TRY(co_await context.api.mutate(service->key, service->uid, mutation));
    co_return {};
}

} // namespace

Result<http::Exchange::Place> extensionServerOf(
    const State &state, const Object &apiService, const security::Authority &authority)
{
    auto place = registry::serverOf(state, objectAt(apiService.json, "spec"));
    QD_TRY(place);
    const ObjectPtr config = state.find(kProxyConfig);
    if (!config)
        return fail(notFoundError(kProxyConfig));
    QSslConfiguration tls = place->tls.value_or(QSslConfiguration());
    tls.setLocalCertificate(
        QSslCertificate(annotationOf(config->json, kProxyCertificate).toLatin1()));
    tls.setPrivateKey(QSslKey(proxyKeyOf(authority), QSsl::Ec));
    place->tls = tls;
    return place;
}

bool concernsApiServices(const State &state, const Change &change)
{
    const Object &object = change.object();
    if (object.key == kProxyNamespace || object.key == kProxyConfig)
        return !state.find(kProxyConfig);
    if (change.kind() == kinds::kApiService)
        return !change.before ||
               valueAt(change.before->json, "spec") != valueAt(object.json, "spec");
    return change.kind() == Kind::EndpointSlice &&
           std::ranges::any_of(state.all(kinds::kApiService), [&](const auto &entry) {
               return stringAt(entry.second->json, "spec.service.name") ==
                      object.labels.value("kubernetes.io/service-name");
           });
}

Task<> checkApiServices(Context context, Result<security::Authority> authority)
{
    const bool hasServices = !context.state().all(kinds::kApiService).empty();
    if (!hasServices && (!authority || !context.state().find(kProxyNamespace)))
        co_return {};
    QD_CO_TRY(authority);
    const auto published = co_await publishProxyConfig(context, *authority);
    std::vector<Task<>> checks;
    for (const auto &entry : context.state().all(kinds::kApiService))
        checks.push_back(checkApiService(context, entry.second, *authority));
    auto all = runAllOrFail(std::move(checks));
    QD_CO_TRY(co_await all);
    co_return published;
}

} // namespace qd::kube::server
