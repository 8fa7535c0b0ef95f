// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/security/signing_key.h"

#include <QStringList>

/// Service account tokens: JSON Web Tokens signed with ES256.
namespace qd::kube::server {

inline constexpr qsizetype kMaxTokenBytes = 8192;
/// How far the clock of the voter that signed a token may be ahead.
inline constexpr qint64 kTokenLeewaySeconds = 60;
inline const QString kApiAudience = QStringLiteral("https://kubernetes.default.svc.cluster.local");

/// An object that a token names. Without a name there is none.
struct TokenObject {
    QString name;
    QString uid;
};

struct TokenClaims {
    QString ns;
    QString name;
    QString uid; ///< of the ServiceAccount
    QStringList audiences;
    qint64 issuedSeconds = 0; ///< also the start of its validity
    qint64 expirySeconds = 0;
    /// The expiry that was requested, if the token is valid for longer; otherwise 0.
    qint64 warnAfterSeconds = 0;
    QString id = {};
    TokenObject pod = {};
    TokenObject secret = {};
    TokenObject node = {}; ///< with a pod, it only informs and does not bind the token

    QString userName() const { return "system:serviceaccount:" + ns + u':' + name; }
};

struct TokenKeys {
    QByteArray secret; ///< verifies the HS256 tokens that releases up to 0.5 may have issued
    security::SigningKey pair;
};

/// Derived from the CA's key, which every voter has. Replacing the CA invalidates all tokens.
Result<TokenKeys> tokenKeysOf(const QByteArray &authorityKeyPem);

Result<QByteArray> signToken(const TokenClaims &claims, const TokenKeys &keys);
/// Checks the signature, the period of validity, and that the token is for one of `audiences`. The
/// result has only those audiences. Fails with 401.
Result<TokenClaims> verifyToken(
    const QByteArray &token, const TokenKeys &keys, qint64 nowSeconds,
    const QStringList &audiences = {kApiAudience});

inline const QString kIssuerPath = QStringLiteral("/.well-known/openid-configuration");
inline const QString kKeySetPath = QStringLiteral("/openid/v1/jwks");
/// The OpenID Provider Metadata at kIssuerPath.
QJsonObject issuerDocument();

/// A 401 with the reason that a TokenReview reports.
Error invalidTokenError(const QString &why);

} // namespace qd::kube::server
