// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/token_issuer.h"

#include "shared/formats/kube/status.h"

#include <QUuid>

namespace qd::kube::server {

TokenIssuer::TokenIssuer(std::function<Result<security::Authority>()> authority)
    : m_authority(std::move(authority))
{
}

Result<TokenKeys> TokenIssuer::keys() const
{
    QD_TRY_ASSIGN(issuer, authority());
    if (!m_keys || issuer->keyPem() != m_authorityKey) {
        QD_TRY_ASSIGN(derived, tokenKeysOf(issuer->keyPem()));
        m_keys = *derived;
        m_authorityKey = issuer->keyPem();
    }
    return *m_keys;
}

Result<QByteArray> TokenIssuer::mint(TokenClaims claims) const
{
    claims.id = QUuid::createUuid().toString(QUuid::WithoutBraces);
    QD_TRY_ASSIGN(current, keys());
    QD_TRY_ASSIGN(token, signToken(claims, *current));
    if (token->size() > kMaxTokenBytes)
        return fail(
            badRequestError(QStringLiteral("the audiences make the token larger than %1 bytes")
                                .arg(kMaxTokenBytes)));
    return token;
}

} // namespace qd::kube::server
