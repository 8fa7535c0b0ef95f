// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/sso.h"
#include "shared/protocol/api/stored_record.h"

/// Which ID tokens are accepted, and what their holders get. Pure.
namespace qd::sso {

inline constexpr api::RecordFormat kFormat{"single sign-on", 1, 256 << 10};

/// The claims of a token that passes OpenID Connect Core 3.1.3.7. `keySet` is the provider's.
Result<QJsonObject> verifyIdToken(
    const QByteArray &token, const QJsonObject &keySet, const api::SsoProvider &provider,
    const QString &nonce, qint64 nowSeconds);

struct Person {
    QString name;
    QString account;              ///< a DNS label that no other subject has
    QString role;                 ///< the highest of the person's groups
    QMap<QString, QString> roles; ///< by namespace; empty: `role` applies to the whole cluster
};
/// Fails with code::denied unless the claims have a usable name and a group with a grant.
Result<Person> personOf(const QJsonObject &claims, const api::SsoSettings &settings);

/// Whether a session of `before` may have a right that `after` would not give it.
bool withdrawsAccess(const api::SsoSettings &before, const api::SsoSettings &after);

} // namespace qd::sso
