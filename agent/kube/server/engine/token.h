// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

/// Service account tokens: JSON Web Tokens signed with HMAC-SHA256.
namespace qd::kube::server {

inline constexpr qsizetype kMaxTokenBytes = 8192;
inline const QString kApiAudience = QStringLiteral("https://kubernetes.default.svc.cluster.local");

struct TokenClaims {
    QString ns;
    QString name;
    QString uid; ///< of the ServiceAccount
    QStringList audiences;
    qint64 issuedSeconds = 0;
    qint64 expirySeconds = 0;

    QString userName() const { return "system:serviceaccount:" + ns + u':' + name; }
};

QByteArray signToken(const TokenClaims &claims, const QByteArray &key);
/// Checks the signature, the expiry and the audience. Fails with 401.
Result<TokenClaims> verifyToken(const QByteArray &token, const QByteArray &key, qint64 nowSeconds);

} // namespace qd::kube::server
