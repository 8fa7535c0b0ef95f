// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/token.h"

#include "agent/kube/server/engine/authorization.h"
#include "shared/formats/kube/json.h"

#include <QMessageAuthenticationCode>

namespace qd::kube::server {
namespace {

constexpr auto kJwtEncoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;

QByteArray hmac(const QByteArray &message, const QByteArray &key)
{
    return QMessageAuthenticationCode::hash(message, key, QCryptographicHash::Sha256)
        .toBase64(kJwtEncoding);
}

} // namespace

QByteArray signToken(const TokenClaims &claims, const QByteArray &key)
{
    const QJsonObject account{{"name", claims.name}, {"uid", claims.uid}};
    const QJsonObject payload{
        {"iss", kApiAudience},
        {"sub", claims.userName()},
        {"aud", QJsonArray::fromStringList(claims.audiences)},
        {"iat", claims.issuedSeconds},
        {"exp", claims.expirySeconds},
        {"kubernetes.io", QJsonObject{{"namespace", claims.ns}, {"serviceaccount", account}}}};
    const QByteArray content = QByteArray(R"({"alg":"HS256","typ":"JWT"})").toBase64(kJwtEncoding) +
                               '.' + toCompactJson(payload).toBase64(kJwtEncoding);
    return content + '.' + hmac(content, key);
}

Result<TokenClaims> verifyToken(const QByteArray &token, const QByteArray &key, qint64 nowSeconds)
{
    const QByteArrayList parts =
        token.size() <= kMaxTokenBytes ? token.split('.') : QByteArrayList();
    // Comparing the signatures' own HMACs keeps the time of the comparison from revealing anything.
    if (parts.size() != 3 || hmac(parts[2], key) != hmac(hmac(parts[0] + '.' + parts[1], key), key))
        return fail(unauthorizedError());
    const QJsonObject payload =
        parseJsonObject(QByteArray::fromBase64(parts[1], kJwtEncoding)).value_or(QJsonObject());
    const QJsonObject subject = payload.value("kubernetes.io").toObject();
    const TokenClaims claims{
        stringAt(subject, "namespace"),
        stringAt(subject, "serviceaccount.name"),
        stringAt(subject, "serviceaccount.uid"),
        stringsAt(payload, "aud"),
        integerAt(payload, "iat"),
        integerAt(payload, "exp")};
    if (nowSeconds >= claims.expirySeconds || !claims.audiences.contains(kApiAudience))
        return fail(unauthorizedError());
    return claims;
}

} // namespace qd::kube::server
