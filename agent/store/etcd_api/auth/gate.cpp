// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/auth/gate.h"

#include "shared/net/http/client.h"

#include <QCryptographicHash>

namespace qd::etcd::auth {

namespace {

/// A hash that no password has, at the cost of a real one. Each name has its own, as each user
/// has: checks of one hash are done once, and names could be guessed by time.
QByteArray nobodysHash(const QString &name)
{
    const QByteArray own = QCryptographicHash::hash(name.toUtf8(), QCryptographicHash::Sha256);
    return "$2b$10$" + QByteArray(22, 'a') + own.toHex().first(31);
}

Result<void> verdict(bool may)
{
    return may ? Result<void>() : fail(code::denied, QStringLiteral("Insufficient credentials"));
}

} // namespace

Claim Claim::of(const http::Request &request)
{
    const QByteArrayView field = request.field("Authorization");
    constexpr QByteArrayView kBasic = "basic ";
    Claim out;
    out.made = !field.isEmpty();
    if (request.client != nullptr)
        out.certificateName = QString::fromUtf8(request.client->certificateName());
    if (field.first(std::min(field.size(), kBasic.size())).compare(kBasic, Qt::CaseInsensitive) !=
        0)
        return out;
    const auto decoded = QByteArray::fromBase64Encoding(
        field.sliced(kBasic.size()).toByteArray(), QByteArray::AbortOnBase64DecodingErrors);
    const qsizetype colon = decoded ? decoded.decoded.indexOf(':') : -1;
    if (colon < 0)
        return out;
    out.valid = true;
    out.name = QString::fromUtf8(decoded.decoded.first(colon));
    out.password = decoded.decoded.sliced(colon + 1);
    return out;
}

void Gate::askKey(
    const Claim &claim, const QString &key, bool recursive, Access access, Done done) const
{
    const auto decide = [key, recursive, access](const QList<Role> &roles) {
        return std::any_of(roles.begin(), roles.end(), [&](const Role &role) {
            return opens(role, key, recursive, access);
        });
    };
    if (claim.made)
        return ask(claim, decide, std::move(done));
    if (const auto user = certified(claim))
        return done(verdict(decide(m_registry.rolesOf(*user))));
    const auto guest = m_registry.role(kGuest);
    done(verdict(guest && decide({*guest})));
}

void Gate::askRoot(const Claim &claim, Done done) const
{
    const auto decide = [](const QList<Role> &roles) {
        return std::any_of(
            roles.begin(), roles.end(), [](const Role &role) { return role.name == kRoot; });
    };
    if (const auto user = certified(claim))
        return done(verdict(decide(m_registry.rolesOf(*user))));
    ask(claim, decide, std::move(done));
}

void Gate::askUser(const Claim &claim, Done done) const
{
    ask(
        claim, [](const QList<Role> &) { return true; }, std::move(done));
}

std::optional<User> Gate::certified(const Claim &claim) const
{
    if (claim.made || claim.certificateName.isEmpty())
        return {};
    const Result<User> user = m_registry.user(claim.certificateName);
    return user ? std::optional(*user) : std::nullopt;
}

void Gate::ask(const Claim &claim, Decide decide, Done done) const
{
    if (!claim.valid)
        return done(verdict(false));
    const Result<User> user = m_registry.user(claim.name);
    const QByteArray hash = user ? user->hash : nobodysHash(claim.name);
    m_passwords.check(
        hash, claim.password,
        [this, name = claim.name, hash, decide = std::move(decide),
         done = std::move(done)](const Result<void> &right) {
            if (!right)
                return done(right.error().code == code::limit ? right : verdict(false));
            // The password may have waited for a minute: what counts is who he is now.
            const Result<User> now = m_registry.user(name);
            done(verdict(now && now->hash == hash && decide(m_registry.rolesOf(*now))));
        });
}

} // namespace qd::etcd::auth
