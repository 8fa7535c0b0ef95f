// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/token_issuer.h"

#include "agent/kube/core/token_support.h"
#include "shared/formats/kube/status.h"

#include <QUuid>

namespace qd::kube::server {

TokenIssuer::TokenIssuer(Cache &cache, std::function<Result<security::Authority>()> authority)
    : m_state(cache.state())
    , m_authority(std::move(authority))
{
    connect(&cache, &Cache::changed, this, [this](const Change &change) {
        const auto isOld = [](const ObjectPtr &node) {
            return node && acceptsOnlyHs256(node->json);
        };
        if (change.kind() == Kind::Node && isOld(change.before) != isOld(change.after))
            m_algorithm.reset();
    });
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
    if (!m_algorithm) {
        const bool hasOld = std::ranges::any_of(m_state.all(Kind::Node), [](const auto &node) {
            return acceptsOnlyHs256(node.second->json);
        });
        m_algorithm = hasOld ? TokenAlgorithm::Hs256 : TokenAlgorithm::Es256;
    }
    claims.id = QUuid::createUuid().toString(QUuid::WithoutBraces);
    QD_TRY_ASSIGN(current, keys());
    QD_TRY_ASSIGN(token, signToken(claims, *current, *m_algorithm));
    if (token->size() > kMaxTokenBytes)
        return fail(
            badRequestError(QStringLiteral("the audiences make the token larger than %1 bytes")
                                .arg(kMaxTokenBytes)));
    return token;
}

} // namespace qd::kube::server
