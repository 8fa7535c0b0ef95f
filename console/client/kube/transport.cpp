// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/transport.h"

#include "console/client/kube/http_transport.h"
#include "console/client/session/kube_access.h"

#include <QDeadlineTimer>
#include <QHash>
#include <QPointer>
#include <QSslKey>

namespace qd::kubeclient {
namespace {

/// Spares a burst of requests the call to the agent, and the parsing of the key.
struct RecentEndpoint : QObject {
    Endpoint endpoint;
    QDeadlineTimer expiry{0};
};

Task<Endpoint>
sessionEndpoint(QPointer<session::Client> session, std::shared_ptr<RecentEndpoint> recent)
{
    if (!session)
        co_return fail(code::cancelled, QStringLiteral("The session was closed"));
    if (!recent->expiry.hasExpired())
        co_return recent->endpoint;
    QD_CO_TRY_ASSIGN(access, co_await fromFuture(session::kubeAccess(*session)));
    QSslConfiguration tls;
    tls.setPeerVerifyMode(QSslSocket::VerifyPeer);
    tls.setCaCertificates(QSslCertificate::fromData(access->authorityPem));
    tls.setLocalCertificate(QSslCertificate(access->certificatePem));
    tls.setPrivateKey(QSslKey(access->keyPem, QSsl::Ec));
    Endpoint endpoint;
    endpoint.host = access->host;
    endpoint.port = access->port;
    endpoint.tls = tls;
    endpoint.serverName = access->serverName;
    endpoint.tunnel = access->tunnel;
    recent->endpoint = endpoint;
    recent->expiry.setRemainingTime(std::chrono::seconds(2));
    co_return endpoint;
}

} // namespace

QString Request::value(const char *name) const
{
    return QHash<QString, QString>(query.rbegin(), query.rend()).value(name);
}

std::shared_ptr<Transport> sessionTransport(session::Client &session)
{
    if (auto *const provider = dynamic_cast<TransportProvider *>(&session))
        return provider->kubeTransport();
    const auto recent = std::make_shared<RecentEndpoint>();
    QObject::connect(
        &session, &session::Client::stateChanged, recent.get(),
        [stale = recent.get()] { stale->expiry.setRemainingTime(0); });
    auto transport = httpTransport(
        [session = QPointer(&session), recent] { return sessionEndpoint(session, recent); });
    transport->repeatsReads = session.failsOver();
    return transport;
}

} // namespace qd::kubeclient
