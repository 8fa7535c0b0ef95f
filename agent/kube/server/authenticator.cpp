// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/authenticator.h"

#include "agent/kube/core/settings.h"
#include "shared/formats/kube/status.h"
#include "shared/net/security/access_id.h"

namespace qd::kube::server {
namespace {

/// After this time a certificate is admitted again, which updates when it was last seen.
constexpr qint64 kReadmitMs = 60'000;
const QString kAuthenticatedGroup = QStringLiteral("system:authenticated");

QJsonObject reviewedUser(const User &user)
{
    QJsonObject info{
        {"username", user.name},
        {"uid", user.uid},
        {"groups", QJsonArray::fromStringList(user.groups)}};
    for (auto entry = user.extra.begin(); entry != user.extra.end(); ++entry)
        setEntry(info, "extra", entry.key(), QJsonArray::fromStringList(*entry));
    return info;
}

} // namespace

Authenticator::Authenticator(const Context &context, AccessControl access, const QStringList &hosts)
    : m_context(context)
    , m_access(std::move(access))
    , m_subject{
          {security::Identity::Kind::Node, context.machineId, security::Role::None,
           context.nodeName},
          hosts}
{
    const QString service = kServerName + ".default.svc";
    m_subject.hosts << kServerName << kServerName + ".default" << service
                    << service + u'.' + kClusterDomain << "localhost"
                    << "127.0.0.1";
    m_subject.hosts.removeDuplicates();
}

Result<http::TlsContext> Authenticator::serverTls()
{
    auto tls = currentTls();
    if (tls)
        tls->setSource([this] { return currentTls(); });
    return tls;
}

Result<http::TlsContext> Authenticator::currentTls()
{
    QD_TRY_ASSIGN(issuer, authority());
    const QDateTime now = QDateTime::currentDateTimeUtc();
    // The Service range may arrive after the first certificate.
    QStringList addresses{apiAddress(m_context.state().serviceRange()), m_floatingAddress};
    addresses.removeAll(QString());
    if (issuer->certificatePem() == m_issuerPem && addresses == m_addresses &&
        now >= m_certificate.effectiveDate() && !security::isRenewalDue(m_certificate, now))
        return m_tls;
    security::Subject subject = m_subject;
    subject.hosts.append(addresses);
    http::TlsIdentity identity;
    identity.requestsCertificate = true;
    auto tls = security::makeKey()
                   .and_then([&](const QByteArray &key) {
                       identity.key = key;
                       return issuer->issueForKey(key, subject);
                   })
                   .and_then([&identity](const QByteArray &certificate) {
                       identity.certificate = certificate;
                       return http::TlsContext::make(identity);
                   });
    if (tls) {
        m_tls = *tls;
        m_certificate = QSslCertificate(identity.certificate);
        m_issuerPem = issuer->certificatePem();
        m_addresses = addresses;
    }
    return tls;
}

Task<security::Peer> Authenticator::identify(QByteArray certificate)
{
    const qint64 nowMs = m_context.clock.monotonicMs();
    const auto cached = m_admitted.constFind(certificate);
    if (cached != m_admitted.cend() && nowMs - cached->sinceMs < kReadmitMs &&
        isStillAccepted(cached->peer))
        co_return cached->peer;
    const auto peer = m_access.gate.identify({QSslCertificate(certificate, QSsl::Der)});
    if (!peer)
        co_return fail(unauthorizedError(peer.error().text()));
    if (peer->identity.kind != security::Identity::Kind::Person)
        co_return fail(unauthorizedError("A node's certificate is not accepted here."));
    auto admission =
        fromCallback<void>([&](const auto &done) { m_access.gate.admit(*peer, done); });
    if (const auto admitted = co_await admission; !admitted) {
        const Error &error = admitted.error();
        co_return fail(
            error.code == code::denied ? unauthorizedError(error.text())
                                       : statusError(503, "ServiceUnavailable", error.text()));
    }
    if (m_admitted.size() >= kMaxCachedCertificates)
        m_admitted.clear();
    m_admitted.insert(certificate, {*peer, nowMs});
    co_return peer;
}

bool Authenticator::isStillAccepted(const security::Peer &peer) const
{
    return m_context.nowMs() <= peer.expiry.toMSecsSinceEpoch() && m_access.gate.check(peer);
}

User Authenticator::userOf(const security::Peer &peer)
{
    const security::Identity &identity = peer.identity;
    return {
        identity.role >= security::Role::Operator ? Privilege::Operator : Privilege::Viewer,
        identity.name,
        {"quarterdeck:" + security::roleName(identity.role), kAuthenticatedGroup},
        {},
        identity.text(),
        security::accessId(peer.key)};
}

Task<TokenClaims> Authenticator::validateToken(QByteArray token, QStringList audiences)
{
    QD_CO_TRY_ASSIGN(key, m_tokens.keys());
    const qint64 now = m_context.nowMs() / 1000;
    QD_CO_TRY_ASSIGN(claims, verifyToken(token, *key, now, audiences));
    auto checking = decideFromCache<void>(
        &m_context.cache, [&] { return checkTokenObjects(m_context.state(), *claims, now); });
    QD_CO_TRY(co_await checking);
    co_return claims;
}

Task<User> Authenticator::identifyToken(QByteArray token)
{
    auto validating = validateToken(token, {kApiAudience});
    const auto claims = co_await validating;
    if (!claims && hasReason(claims.error(), "Unauthorized"))
        co_return fail(unauthorizedError());
    co_return claims.map(userOfToken);
}

bool Authenticator::isSignedHere(const QByteArray &token) const
{
    const auto key = m_tokens.keys();
    return key && verifyToken(token, *key, m_context.nowMs() / 1000);
}

Task<http::Response> Authenticator::issueToken(CallPtr call)
{
    auto request = decodeObject(*call);
    QD_CO_TRY(request);
    QD_CO_TRY(co_await syncCache(m_context.cache));
    QD_CO_TRY_ASSIGN(
        claims, claimsForRequest(
                    m_context.state(), call->route.key(), objectAt(*request, "spec"),
                    m_context.nowMs() / 1000));
    QD_CO_TRY_ASSIGN(token, m_tokens.mint(*claims));
    const qint64 expiry =
        claims->warnAfterSeconds != 0 ? claims->warnAfterSeconds : claims->expirySeconds;
    request->insert("apiVersion", "authentication.k8s.io/v1");
    setAt(*request, "spec.audiences", QJsonArray::fromStringList(claims->audiences));
    setAt(*request, "spec.expirationSeconds", expiry - claims->issuedSeconds);
    setAt(*request, "status.token", QString::fromLatin1(*token));
    setAt(*request, "status.expirationTimestamp", formatTime(expiry * 1000));
    co_return jsonResponse(201, *request);
}

Task<http::Response> Authenticator::reviewToken(CallPtr call)
{
    auto review = decodeObject(*call);
    QD_CO_TRY(review);
    const QByteArray token = stringAt(*review, "spec.token").toUtf8();
    if (token.isEmpty())
        co_return fail(badRequestError("token is required for TokenReview in authentication"));
    QStringList audiences = stringsAt(*review, "spec.audiences");
    if (audiences.isEmpty())
        audiences.append(kApiAudience);
    const auto claims = co_await validateToken(token, audiences);
    QJsonObject status{{"user", QJsonObject()}};
    if (claims) {
        status.insert(u"authenticated", true);
        status.insert(u"user", reviewedUser(userOfToken(*claims)));
        status.insert(u"audiences", QJsonArray::fromStringList(claims->audiences));
    } else if (hasReason(claims.error(), "Unauthorized")) {
        status.insert(u"error", claims.error().message);
    } else {
        co_return fail(claims.error());
    }
    review->insert(u"status", status);
    co_return jsonResponse(201, *review);
}

} // namespace qd::kube::server
