// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/token.h"

#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QMessageAuthenticationCode>

namespace qd::kube::server {
namespace {

constexpr auto kJwtEncoding = QByteArray::Base64UrlEncoding | QByteArray::OmitTrailingEquals;

QByteArray hmac(const QByteArray &message, const QByteArray &key)
{
    return QMessageAuthenticationCode::hash(message, key, QCryptographicHash::Sha256)
        .toBase64(kJwtEncoding);
}

constexpr std::pair<const char *, TokenObject TokenClaims::*> kObjectClaims[] = {
    {"pod", &TokenClaims::pod}, {"secret", &TokenClaims::secret}, {"node", &TokenClaims::node}};

QJsonObject payloadOf(const TokenClaims &claims)
{
    const QJsonObject account{{"name", claims.name}, {"uid", claims.uid}};
    QJsonObject subject{{"namespace", claims.ns}, {"serviceaccount", account}};
    for (const auto &[field, member] : kObjectClaims) {
        if (const TokenObject &object = claims.*member; !object.name.isEmpty())
            setAt(subject, field, QJsonObject{{"name", object.name}, {"uid", object.uid}});
    }
    if (claims.warnAfterSeconds != 0)
        subject.insert(u"warnafter", claims.warnAfterSeconds);
    QJsonObject payload{
        {"iss", kApiAudience},
        {"sub", claims.userName()},
        {"aud", QJsonArray::fromStringList(claims.audiences)},
        {"iat", claims.issuedSeconds},
        {"nbf", claims.issuedSeconds},
        {"exp", claims.expirySeconds},
        {"kubernetes.io", subject}};
    if (!claims.id.isEmpty())
        payload.insert(u"jti", claims.id);
    return payload;
}

TokenClaims claimsOf(const QJsonObject &payload)
{
    const QJsonObject subject = payload.value("kubernetes.io").toObject();
    TokenClaims claims{
        stringAt(subject, "namespace"),
        stringAt(subject, "serviceaccount.name"),
        stringAt(subject, "serviceaccount.uid"),
        stringsAt(payload, "aud"),
        integerAt(payload, "iat"),
        integerAt(payload, "exp"),
        integerAt(subject, "warnafter"),
        stringAt(payload, "jti")};
    for (const auto &[field, member] : kObjectClaims) {
        const QJsonObject object = objectAt(subject, field);
        claims.*member = {stringAt(object, "name"), stringAt(object, "uid")};
    }
    return claims;
}

/// As Go prints a list of strings with %q.
QString audienceList(const QStringList &audiences)
{
    return "[\"" + audiences.join("\" \"") + "\"]";
}

/// The length of the signature selects the key, so nothing unsigned is parsed.
bool hasValidSignature(
    const QByteArray &content, const QByteArray &signature, const TokenKeys &keys)
{
    constexpr qsizetype kHmacChars = 43;
    // Comparing the signatures' own HMACs keeps the time of the comparison from revealing anything.
    if (signature.size() == kHmacChars)
        return hmac(signature, keys.secret) == hmac(hmac(content, keys.secret), keys.secret);
    const QByteArray bytes = QByteArray::fromBase64(signature, kJwtEncoding);
    return bytes.toBase64(kJwtEncoding) == signature && keys.pair.verifies(content, bytes);
}

} // namespace

Result<TokenKeys> tokenKeysOf(const QByteArray &authorityKeyPem)
{
    QD_TRY_ASSIGN(
        pair, security::SigningKey::load(
                  security::deriveKey(authorityKeyPem, "service account signatures")));
    return TokenKeys{
        QMessageAuthenticationCode::hash(
            "service account tokens", authorityKeyPem, QCryptographicHash::Sha256),
        *pair};
}

Result<QByteArray> signToken(const TokenClaims &claims, const TokenKeys &keys)
{
    const QJsonObject header{
        {"alg", "ES256"}, {"typ", "JWT"}, {"kid", keys.pair.publicKey().value(u"kid")}};
    const QByteArray content = toCompactJson(header).toBase64(kJwtEncoding) + '.' +
                               toCompactJson(payloadOf(claims)).toBase64(kJwtEncoding);
    QD_TRY_ASSIGN(signature, keys.pair.sign(content));
    return content + '.' + signature->toBase64(kJwtEncoding);
}

QJsonObject issuerDocument()
{
    return {
        {"issuer", kApiAudience},
        {"jwks_uri", kApiAudience + kKeySetPath},
        {"response_types_supported", QJsonArray{"id_token"}},
        {"subject_types_supported", QJsonArray{"public"}},
        {"id_token_signing_alg_values_supported", QJsonArray{"ES256"}}};
}

Result<TokenClaims> verifyToken(
    const QByteArray &token, const TokenKeys &keys, qint64 nowSeconds, const QStringList &audiences)
{
    const QByteArrayList parts =
        token.size() <= kMaxTokenBytes ? token.split('.') : QByteArrayList();
    if (parts.size() != 3 || !hasValidSignature(parts[0] + '.' + parts[1], parts[2], keys))
        return fail(invalidTokenError({}));
    const QJsonObject payload =
        parseJsonObject(QByteArray::fromBase64(parts[1], kJwtEncoding)).value_or(QJsonObject());
    TokenClaims claims = claimsOf(payload);
    if (nowSeconds >= claims.expirySeconds)
        return fail(invalidTokenError("service account token has expired"));
    if (nowSeconds + kTokenLeewaySeconds < integerAt(payload, "nbf"))
        return fail(invalidTokenError("service account token is not valid yet"));
    const QStringList named = claims.audiences;
    claims.audiences.removeIf([&](const QString &one) { return !audiences.contains(one); });
    if (claims.audiences.isEmpty())
        return fail(invalidTokenError(
            QStringLiteral("token audiences %1 is invalid for the target audiences %2")
                .arg(audienceList(named), audienceList(audiences))));
    return claims;
}

Error invalidTokenError(const QString &why)
{
    const QString invalid = QStringLiteral("invalid bearer token");
    return statusError(
        401, "Unauthorized", why.isEmpty() ? invalid : u'[' + invalid + ", " + why + u']');
}

} // namespace qd::kube::server
