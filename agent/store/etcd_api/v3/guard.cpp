// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/v3/guard.h"

#include "agent/store/etcd_api/protection.h"
#include "shared/base/clock.h"
#include "shared/net/http/access.h"

#include <QMessageAuthenticationCode>
#include <openssl/crypto.h>

namespace qd::etcd::v3 {

using auth::Access;
using grpc::Code;

namespace {

qint64 wallSeconds()
{
    return SystemClock().wallUs() / 1'000'000;
}

QByteArray signedToken(const QString &name, qint64 expiry, const QByteArray &hash)
{
    const QByteArray claim = "qd1." + name.toUtf8().toHex() + '.' + QByteArray::number(expiry);
    return claim + '.' +
           QMessageAuthenticationCode::hash(claim, hash, QCryptographicHash::Sha256).toHex();
}

/// The user that a call presents, unverified.
QString presentedUser(const Call &call)
{
    return QString::fromUtf8(
        call.token.isEmpty() ? call.client->certificateName()
                             : QByteArray::fromHex(call.token.split('.').value(1)));
}

http::Request requestFrom(const Call &call)
{
    http::Request request;
    request.client = call.client.get();
    return request;
}

Result<void> checkLocalUser(const Call &call, const Needs &needs)
{
    const char *attempt = needs.administers ? "compact the history" : nullptr;
    const Hidden hidden = hiddenFrom(requestFrom(call));
    for (const KeyAccess &keys : needs.keys) {
        const bool writes = keys.access == Access::Write;
        if (isProtectedRange(keys.begin, keys.end, writes, hidden))
            attempt = writes ? "change protected keys" : readAttempt(hidden);
    }
    if (attempt == nullptr)
        return {};
    return fail(grpc::statusError(
        Code::PermissionDenied, http::denialMessage(requestFrom(call), QLatin1String(attempt))));
}

} // namespace

bool Guard::isReady(Access access) const
{
    return access == Access::Read ? m_auth.mayRead() : m_auth.isCertain();
}

void Guard::whenReady(Access access, std::function<void(const Result<void> &)> done) const
{
    if (access == Access::Write)
        return m_auth.whenCertain(std::move(done));
    m_auth.whenReadable([done = std::move(done)] { done({}); });
}

const Guard::Account *Guard::account(const QString &name)
{
    if (const quint64 now = m_cluster.storeIndex(); std::exchange(m_accountsIndex, now) != now)
        m_accounts.clear();
    if (const auto found = m_accounts.find(name); found != m_accounts.end())
        return &found->second;
    const auto user = m_auth.registry().user(name);
    if (!user)
        return nullptr;
    const bool isRoot = user->roles.value_or(QStringList()).contains(auth::kRoot);
    return &(m_accounts[name] = {user->hash, grantsOf(m_auth.registry().rolesOf(*user)), isRoot});
}

Result<const Guard::Account *> Guard::identify(const Call &call)
{
    const QString name = presentedUser(call);
    if (call.token.isEmpty() && name.isEmpty())
        return etcdFailure(Code::InvalidArgument, "user name is empty");
    const Account *const found = account(name);
    if (call.token.isEmpty() && found == nullptr)
        return etcdFailure(Code::PermissionDenied, "permission denied");
    if (call.token.isEmpty())
        return found;
    const qint64 expiry = call.token.split('.').value(2).toLongLong();
    const QByteArray expected = signedToken(name, expiry, found != nullptr ? found->hash : "");
    if (found == nullptr || found->hash.isEmpty() || expected.size() != call.token.size() ||
        CRYPTO_memcmp(expected.constData(), call.token.constData(), size_t(expected.size())) != 0 ||
        (!call.wasAdmitted && expiry < wallSeconds()))
        return etcdFailure(Code::Unauthenticated, "invalid auth token");
    return found;
}

Result<void> Guard::check(Call &call, const Needs &needs)
{
    QD_TRY(call.isPrivileged ? Result<void>() : checkLocalUser(call, needs));
    if (!m_auth.isEnabled())
        return {};
    QD_TRY_ASSIGN(user, identify(call));
    call.wasAdmitted = true;
    const auto isGranted = [&](const KeyAccess &keys) { return covers((*user)->grants, keys); };
    if ((needs.administers && !(*user)->isRoot) ||
        !std::all_of(needs.keys.begin(), needs.keys.end(), isGranted))
        return etcdFailure(Code::PermissionDenied, "permission denied");
    return {};
}

void Guard::authenticate(
    const kv::AuthenticateRequest &request, std::function<void(const Result<QByteArray> &)> done)
{
    const auth::Claim claim{true, true, QString::fromUtf8(request.name), request.password, {}};
    m_auth.logIn(
        claim, [name = claim.name, done = std::move(done)](const Result<QByteArray> &hash) {
            if (hash)
                return done(signedToken(name, wallSeconds() + kTokenLifetimeSeconds, *hash));
            if (hash.error().code == code::unsupported)
                return done(etcdFailure(Code::FailedPrecondition, "authentication is not enabled"));
            if (hash.error().code == code::denied)
                return done(etcdFailure(
                    Code::InvalidArgument, "authentication failed, invalid user ID or password"));
            done(hash);
        });
}

std::optional<http::Change>
Guard::describe(const Call &call, const char *action, const Needs &needs) const
{
    constexpr qsizetype kMaxUserName = 64;
    QByteArrayList targets;
    for (const KeyAccess &keys : needs.keys) {
        if (keys.access != Access::Write || !isProtectedRange(keys.begin, keys.end, true))
            continue;
        const QByteArray begin = keys.begin.left(http::kMaxChangeTarget);
        const bool isOneKey = keys.end == QByteArray(keys.begin + '\0');
        targets.append(
            isOneKey ? begin : QByteArray(begin + ".." + keys.end.left(http::kMaxChangeTarget)));
    }
    if (targets.isEmpty() && !needs.administers)
        return std::nullopt;
    QString caller = http::callerName(requestFrom(call));
    if (m_auth.isEnabled() && !call.token.isEmpty())
        caller += QStringLiteral(", etcd user \"%1\"").arg(presentedUser(call).left(kMaxUserName));
    const QByteArray target =
        targets.join(' ').toPercentEncoding(" /:@").left(http::kMaxChangeTarget);
    return http::Change{
        caller, QStringLiteral("etcd"), QLatin1String(action), QString::fromLatin1(target)};
}

} // namespace qd::etcd::v3
