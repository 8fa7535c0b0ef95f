// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QJsonObject>
#include <memory>

struct evp_pkey_st;

namespace qd::security {

/// A P-256 key in PEM that depends only on the arguments.
QByteArray deriveKey(const QByteArray &secret, const QByteArray &purpose);

/// A P-256 key for JSON Web Signatures with the algorithm ES256 (RFC 7518). Copies share it.
class SigningKey {
public:
    static Result<SigningKey> load(const QByteArray &pem);

    /// The public half as a JSON Web Key. Its `kid` is its thumbprint (RFC 7638).
    const QJsonObject &publicKey() const { return m_publicKey; }
    /// 64 bytes.
    Result<QByteArray> sign(const QByteArray &message) const;
    bool verifies(const QByteArray &message, const QByteArray &signature) const;

private:
    SigningKey() = default;

    std::shared_ptr<evp_pkey_st> m_key;
    QJsonObject m_publicKey;
};

/// Checks an RS256 or ES256 signature. False also if the JSON Web Key is not for that algorithm.
bool verifyWithWebKey(
    const QJsonObject &key, const QString &algorithm, const QByteArray &message,
    const QByteArray &signature);

} // namespace qd::security
