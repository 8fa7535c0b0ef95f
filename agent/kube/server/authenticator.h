// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/call.h"
#include "agent/kube/server/token_issuer.h"
#include "shared/net/http/tls_context.h"
#include "shared/net/rpc/gate.h"
#include "shared/net/security/authority.h"

namespace qd::kube::server {

/// The name that clients verify, whichever address they connect to.
inline const QString kServerName = QStringLiteral("kubernetes");

/// The cluster's access control, as the API server uses it.
struct AccessControl {
    rpc::Gate &gate;
    std::function<Result<security::Authority>()> authority; ///< the CA that this node has installed
};

/// Proves the server's identity, and establishes those of its clients.
class Authenticator {
public:
    static constexpr qsizetype kMaxCachedCertificates = 1024;

    /// `hosts` are the node's addresses and names.
    Authenticator(const Context &context, AccessControl access, const QStringList &hosts);

    /// Its certificate is reissued for a new connection if the CA has changed or it is getting old.
    Result<http::TlsContext> serverTls();
    /// A further name of the certificate.
    void setFloatingAddress(const QString &address) { m_floatingAddress = address; }
    Result<security::Authority> authority() const { return m_access.authority(); }
    const TokenIssuer &tokens() const { return m_tokens; }

    /// A console's certificate, in DER. Fails with 401.
    Task<security::Peer> identify(QByteArray certificate);
    bool isStillAccepted(const security::Peer &peer) const;
    static User userOf(const security::Peer &peer);

    /// A service account's token. Fails with 401.
    Task<User> identifyToken(QByteArray token);
    /// Checks only the token itself, not the objects that it names.
    bool isSignedHere(const QByteArray &token) const;
    /// Serves a TokenRequest.
    Task<http::Response> issueToken(CallPtr call);
    /// Serves a TokenReview.
    Task<http::Response> reviewToken(CallPtr call);

private:
    struct Admitted {
        security::Peer peer;
        qint64 sinceMs = 0;
    };
    Result<http::TlsContext> currentTls();
    Task<TokenClaims> validateToken(QByteArray token, QStringList audiences);

    const Context &m_context;
    AccessControl m_access;
    TokenIssuer m_tokens{m_access.authority};
    security::Subject m_subject;
    http::TlsContext m_tls;
    QSslCertificate m_certificate;
    QByteArray m_issuerPem;
    QString m_floatingAddress;
    QStringList m_addresses;                ///< in the certificate
    QHash<QByteArray, Admitted> m_admitted; ///< by certificate; saves verifying it for each request
};

} // namespace qd::kube::server
