// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/token_issuer.h"
#include "shared/base/string_utils.h"

namespace qd::kube::server {
namespace {

constexpr qint64 kSecretTokenSeconds = qint64(security::kAuthorityDays) * 86'400;
const QString kAccountUidAnnotation = QStringLiteral("kubernetes.io/service-account.uid");

bool isTokenSecret(const Object &object)
{
    return object.key.kind == Kind::Secret &&
           stringAt(object.json, "type") == u"kubernetes.io/service-account-token";
}

/// Leaves alone a token that a user has written, and a Secret of an earlier account of that name.
Result<void> fillTokenSecret(const Context &context, const TokenIssuer *tokens, QJsonObject &secret)
{
    QD_TRY_ASSIGN(authority, tokens->authority());
    const Key key = keyOf(Kind::Secret, secret);
    const ObjectPtr account = context.state().find(
        {Kind::ServiceAccount, key.ns, annotationOf(secret, "kubernetes.io/service-account.name")});
    // A token is bound to its Secret's UID, so a copy of the Secret needs a new one.
    const QString wanted = issuerIdOf(*authority) + u'/' + stringAt(secret, "metadata.uid");
    const QString issuer = annotationOf(secret, kIssuerAnnotation);
    const QString uid = annotationOf(secret, kAccountUidAnnotation);
    if (!account || (!uid.isEmpty() && uid != account->uid) ||
        (!stringAt(secret, "data.token").isEmpty() && (issuer.isEmpty() || issuer == wanted)))
        return {};
    const qint64 now = context.nowMs() / 1000;
    TokenClaims claims{key.ns, account->key.name,        account->uid, {kApiAudience},
                       now,    now + kSecretTokenSeconds};
    claims.secret = {key.name, stringAt(secret, "metadata.uid")};
    QD_TRY_ASSIGN(token, tokens->mint(claims));
    const auto add = [&secret](const QString &name, const QByteArray &value) {
        setEntry(secret, "data", name, QString::fromLatin1(value.toBase64()));
    };
    add("token", *token);
    add("ca.crt", authority->certificatePem());
    add("namespace", key.ns.toLatin1());
    setEntry(secret, "metadata.annotations", kAccountUidAnnotation, account->uid);
    setEntry(secret, "metadata.annotations", kIssuerAnnotation, wanted);
    return {};
}

} // namespace

QString issuerIdOf(const security::Authority &authority)
{
    return sha256Hex(authority.certificatePem());
}

bool concernsTokenSecrets(const Change &change)
{
    return change.after && (isTokenSecret(*change.after) ||
                            (change.kind() == Kind::ServiceAccount && !change.before));
}

Task<> fillTokenSecrets(Context context, const TokenIssuer *tokens)
{
    std::vector<ObjectPtr> secrets;
    for (const auto &entry : context.state().all(Kind::Secret)) {
        if (isTokenSecret(*entry.second))
            secrets.push_back(entry.second);
    }
    Result<void> outcome;
    for (const ObjectPtr &secret : secrets) {
        const Mutation fill = std::bind_front(fillTokenSecret, context, tokens);
        const auto written = co_await context.api.mutate(secret->key, secret->uid, fill);
        if (!written)
            outcome = fail(written.error().during("Cannot fill the Secret " + secret->key.name));
    }
    co_return outcome;
}

} // namespace qd::kube::server
