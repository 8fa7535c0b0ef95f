// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/author.h"

#include "agent/kube/kinds/rbac.h"
#include "shared/base/effect.h"

namespace qd::deployments {

using namespace kube::server;

QD_EFFECT Result<Author> Authors::of(const Call &call, const QByteArray &certificate) const
{
    const Error unverifiable{
        code::unsupported, "The cluster acts only for a certificate or a token"};
    if (!certificate.isEmpty()) {
        if (call.user.certificate.isEmpty()) // impersonated
            return fail(unverifiable);
        return Author{.certificate = QString::fromLatin1(certificate.toBase64())};
    }
    QD_TRY_ASSIGN(keys, authenticator->tokens().keys());
    QD_TRY_ASSIGN(authority, authenticator->authority());
    const auto claims =
        verifyToken(call.header("Authorization").split(' ').last(), *keys, context.nowMs() / 1000);
    if (!claims || claims->userName() != call.user.auditName)
        return fail(unverifiable);
    Author author{{},
                  claims->ns,
                  claims->name,
                  claims->uid,
                  claims->expirySeconds,
                  {},
                  issuerIdOf(*authority)};
    for (const TokenObject &object : {claims->pod, claims->secret, claims->node})
        author.bindings << object.name << object.uid;
    return author;
}

Result<Author> Authors::ofCaller(const QString &caller, const QString &role) const
{
    constexpr qint64 validSeconds = 86'400;
    if (!caller.startsWith(kube::rbac::kAccountPrefix))
        return Author{.caller = caller, .role = role};
    Author author{.ns = caller.section(u':', 2, 2), .account = caller.section(u':', 3)};
    const auto account =
        context.state().find({kube::Kind::ServiceAccount, author.ns, author.account});
    if (!account)
        return fail(invalidTokenError("the account has been deleted"));
    author.uid = account->uid;
    author.expirySeconds = context.nowMs() / 1000 + validSeconds;
    if (authenticator) {
        QD_TRY_ASSIGN(authority, authenticator->authority());
        author.issuer = issuerIdOf(*authority);
    }
    return author;
}

Task<User> Authors::verify(Author author) const
{
    if (const auto role = security::roleFromName(author.role); role && !author.caller.isEmpty()) {
        const security::Peer peer{
            {security::Identity::Kind::Person, {}, *role, author.caller.section(u' ', -1)}};
        User user = Authenticator::userOf(peer);
        user.auditName = author.caller;
        user.certificate.clear();
        co_return user;
    }
    if (!author.certificate.isEmpty()) {
        const QByteArray certificate = QByteArray::fromBase64(author.certificate.toLatin1());
        QD_CO_TRY_ASSIGN(peer, co_await authenticator->identify(certificate));
        co_return Authenticator::userOf(*peer);
    }
    const qint64 now = context.nowMs() / 1000;
    if (now >= author.expirySeconds)
        co_return fail(invalidTokenError("the token has expired"));
    if (authenticator) {
        QD_CO_TRY_ASSIGN(authority, authenticator->authority());
        if (issuerIdOf(*authority) != author.issuer)
            co_return fail(invalidTokenError("the CA has been replaced"));
    }
    TokenClaims claims{author.ns, author.account, author.uid};
    qsizetype index = 0;
    for (TokenObject *object : {&claims.pod, &claims.secret, &claims.node}) {
        object->name = author.bindings.value(index++);
        object->uid = author.bindings.value(index++);
    }
    QD_CO_TRY(checkTokenObjects(context.state(), claims, now));
    co_return userOfToken(claims);
}

} // namespace qd::deployments
