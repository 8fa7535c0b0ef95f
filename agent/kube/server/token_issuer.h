// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/call.h"
#include "agent/kube/server/engine/token_policy.h"
#include "shared/net/security/authority.h"

namespace qd::kube::server {

/// Signs service account tokens with a key that is derived from the CA's.
class TokenIssuer {
public:
    explicit TokenIssuer(std::function<Result<security::Authority>()> authority);

    Result<security::Authority> authority() const { return m_authority(); }
    Result<TokenKeys> keys() const;
    /// Gives the claims a new ID and signs them. Fails with 400 if the token would be too large.
    Result<QByteArray> mint(TokenClaims claims) const;

private:
    std::function<Result<security::Authority>()> m_authority;
    mutable QByteArray m_authorityKey; ///< from which m_keys were derived
    mutable std::optional<TokenKeys> m_keys;
};

/// Marks an object whose credentials must be issued again when the CA is replaced.
inline const QString kIssuerAnnotation = QStringLiteral("quarterdeck/issuer");
QString issuerIdOf(const security::Authority &authority);

bool concernsTokenSecrets(const Change &change);
/// For the Secrets of the type kubernetes.io/service-account-token.
Task<> fillTokenSecrets(Context context, const TokenIssuer *tokens);

/// Decides from the cache. Only a refusal needs a quorum, because the cache may be behind.
template <class T>
Task<T> decideFromCache(Cache *cache, std::function<Result<T>()> decide)
{
    if (Result<T> decided = decide())
        co_return decided;
    QD_CO_TRY(co_await syncCache(*cache));
    co_return decide();
}

} // namespace qd::kube::server
