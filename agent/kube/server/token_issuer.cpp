// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/token_issuer.h"

#include "shared/formats/kube/status.h"

#include <QUuid>

namespace qd::kube::server {

Result<QByteArray> mintToken(TokenClaims claims, const QByteArray &key)
{
    claims.id = QUuid::createUuid().toString(QUuid::WithoutBraces);
    const QByteArray token = signToken(claims, key);
    if (token.size() > kMaxTokenBytes)
        return fail(
            badRequestError(QStringLiteral("the audiences make the token larger than %1 bytes")
                                .arg(kMaxTokenBytes)));
    return token;
}

} // namespace qd::kube::server
