// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/cluster.h"

namespace qd::api {

struct InviteRequest {
    QString name;
    QString role;
    qint64 ttl = 0; ///< seconds, up to 7 days; 0: 24 hours
    QD_FIELDS(name, role, ttl)
};

/// On a namespace user's ServiceAccount: the access ID and the name of the admin who invited them.
inline constexpr QLatin1String kInviterAnnotation("quarterdeck/inviter");
inline constexpr QLatin1String kInviterNameAnnotation("quarterdeck/inviter-name");

struct PendingToken {
    QString id;
    QString kind; ///< "invitation", "console", "node" or "worker"
    QString name;
    QString role;
    QDateTime expires;  ///< invalid: never
    bool valid = false; ///< false once the CA has been replaced
    QD_FIELDS(id, kind, name, role, expires, valid)
};

inline constexpr Method<InviteRequest, IssuedToken> kAccessInvite{
    "access.invite", Access::Admin, "Create a pairing token that fixes the user's name."};
inline constexpr Method<NoParameters, Items<PendingToken>> kAccessTokens{
    "access.tokens", Access::Admin, "List all tokens and unused invitations.", Effect::Read};

} // namespace qd::api
