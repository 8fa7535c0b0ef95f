// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/registry/webhook_client.h"

#include "agent/kube/core/service_endpoints.h"
#include "agent/kube/registry/engine/admission_review.h"
#include "shared/async/timeout.h"

#include <QUrl>
#include <QUuid>

namespace qd::kube::registry {

Result<http::Exchange::Place> serverOf(const State &state, const QJsonObject &client)
{
    QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
    if (const QString bundle = stringAt(client, "caBundle"); !bundle.isEmpty())
        tls.setCaCertificates(QSslCertificate::fromData(QByteArray::fromBase64(bundle.toLatin1())));
    if (boolAt(client, "insecureSkipTLSVerify"))
        tls.setPeerVerifyMode(QSslSocket::VerifyNone);
    if (const QUrl url(stringAt(client, "url")); !url.isEmpty())
        return http::Exchange::Place{
            url.host(), quint16(url.port(443)), tls, url.host(QUrl::FullyEncoded)};
    const Key key{
        Kind::Service, stringAt(client, "service.namespace"), stringAt(client, "service.name")};
    QD_TRY_ASSIGN(
        ready, readyEndpoints(state, key, QString::number(integerAt(client, "service.port"))));
    const ReadyEndpoint &chosen = ready->at(qsizetype(SystemRandom().below(ready->size())));
    return http::Exchange::Place{
        chosen.address, chosen.port, tls, key.name + u'.' + key.ns + ".svc"};
}

Task<QJsonObject>
postReview(const State *state, QJsonObject client, QJsonObject review, qint64 timeoutSeconds)
{
    constexpr qsizetype kMaxResponseBytes = 4 << 20;
    QD_CO_TRY_ASSIGN(place, serverOf(*state, client));
    const QString uid = QUuid::createUuid().toString(QUuid::WithoutBraces);
    setAt(review, "request.uid", uid);
    QUrl url(stringAt(client, "url"));
    if (url.isEmpty())
        url.setPath(stringAt(client, "service.path"));
    const QByteArray path = url.path(QUrl::FullyEncoded).toLatin1();
    const QByteArray target =
        (path.isEmpty() ? "/" : path) + "?timeout=" + QByteArray::number(timeoutSeconds) + 's';
    const QByteArray request = http::formatRequest(
        "POST", target, place->serverName.toLatin1(),
        "Content-Type: application/json\r\nAccept: application/json\r\nConnection: close\r\n",
        toCompactJson(review));
    auto exchange = withTimeout(
        http::fetch(*place, request, {0, 0, 0}, kMaxResponseBytes),
        std::chrono::seconds(timeoutSeconds));
    const auto response = co_await exchange;
    if (!response) {
        const Error &error = response.error();
        co_return fail(
            error.code, QStringLiteral("failed to call webhook: Post \"https://%1:%2%3\": %4")
                            .arg(
                                place->serverName,
                                QString::number(integerAt(client, "service.port", url.port(443))),
                                QString::fromLatin1(target),
                                error.code == code::deadline ? QString("context deadline exceeded")
                                                             : error.text()));
    }
    if (response->status / 100 != 2)
        co_return fail(
            code::io, QStringLiteral("it responded with the status %1").arg(response->status));
    co_return parseReviewResponse(response->body, uid);
}

} // namespace qd::kube::registry
