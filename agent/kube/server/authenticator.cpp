// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/authenticator.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/server/engine/token.h"
#include "shared/formats/kube/status.h"
#include "shared/net/security/access_id.h"

#include <QMessageAuthenticationCode>

namespace qd::kube::server {
namespace {

/// After this time a certificate is admitted again, which updates when it was last seen.
constexpr qint64 kReadmitMs = 60'000;
constexpr qint64 kDefaultTokenSeconds = 3'600;
constexpr qint64 kMinTokenSeconds = 600;
constexpr qint64 kMaxTokenSeconds = qint64(365) * 86'400;
const QString kAuthenticatedGroup = QStringLiteral("system:authenticated");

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
    const QString clusterIp = apiAddress(m_context.state().serviceRange());
    if (issuer->certificatePem() == m_issuerPem && clusterIp == m_clusterIp &&
        now >= m_certificate.effectiveDate() && !security::isRenewalDue(m_certificate, now))
        return m_tls;
    security::Subject subject = m_subject;
    subject.hosts.append(clusterIp);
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
        m_clusterIp = clusterIp;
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

/// Derived from the CA's key, which every member has. Replacing the CA invalidates all tokens.
Result<QByteArray> Authenticator::tokenKey() const
{
    return authority().map([](const security::Authority &issuer) {
        return QMessageAuthenticationCode::hash(
            "service account tokens", issuer.keyPem(), QCryptographicHash::Sha256);
    });
}

Task<User> Authenticator::identifyToken(QByteArray token)
{
    const auto claims = tokenKey().and_then(
        [&](const QByteArray &key) { return verifyToken(token, key, m_context.nowMs() / 1000); });
    QD_CO_TRY(claims);
    const Key key{Kind::ServiceAccount, claims->ns, claims->name};
    const auto account = co_await findCurrent(m_context.cache, key);
    if (!account && !hasReason(account.error(), "NotFound"))
        co_return fail(account.error());
    if (!account || (*account)->uid != claims->uid)
        co_return fail(unauthorizedError());
    const QStringList groups{
        "system:serviceaccounts", "system:serviceaccounts:" + key.ns, kAuthenticatedGroup};
    const User user{
        Privilege::ServiceAccount, claims->userName(), groups, claims->uid, claims->userName()};
    co_return user;
}

Task<http::Response> Authenticator::issueToken(CallPtr call)
{
    auto request = decodeObject(*call);
    const auto signingKey = tokenKey();
    if (!request || !signingKey)
        co_return fail(request ? signingKey.error() : request.error());
    if (!objectAt(*request, "spec.boundObjectRef").isEmpty())
        co_return fail(badRequestError("spec.boundObjectRef: bound tokens are not supported"));
    const qint64 seconds = std::min(
        integerAt(*request, "spec.expirationSeconds", kDefaultTokenSeconds), kMaxTokenSeconds);
    if (seconds < kMinTokenSeconds)
        co_return fail(badRequestError(
            "spec.expirationSeconds: may not specify a duration less than 10 minutes"));
    const Key key = call->route.key();
    QD_CO_TRY_ASSIGN(account, co_await findCurrent(m_context.cache, key));
    const qint64 now = m_context.nowMs() / 1000;
    TokenClaims claims{key.ns, key.name,     (*account)->uid, stringsAt(*request, "spec.audiences"),
                       now,    now + seconds};
    if (claims.audiences.isEmpty())
        claims.audiences.append(kApiAudience);
    request->insert("apiVersion", "authentication.k8s.io/v1");
    setAt(*request, "spec.audiences", QJsonArray::fromStringList(claims.audiences));
    setAt(*request, "spec.expirationSeconds", seconds);
    setAt(*request, "status.token", QString::fromLatin1(signToken(claims, *signingKey)));
    setAt(*request, "status.expirationTimestamp", formatTime(claims.expirySeconds * 1000));
    co_return jsonResponse(201, *request);
}

} // namespace qd::kube::server
