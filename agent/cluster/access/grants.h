// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/policy.h"

/// The access that a person hands out: tokens, invitations and namespace users. Each is a bearer
/// credential, of which its issuer may have kept a copy. Pure.
namespace qd::access {

inline const QString kKeyRecords = QStringLiteral("/_qd/access/keys");
/// The ServiceAccounts of the users who are confined to namespaces.
inline const QString kAccounts = QStringLiteral("/registry/serviceaccounts/quarterdeck-users");

struct Grant {
    enum class Kind { Token, WorkerToken, NamespaceUser };
    Kind kind = Kind::Token;
    QString id;         ///< never used again, also not for a later user of the same name
    QString title;      ///< such as "the invitation of ann"
    QString issuer;     ///< an access ID; empty for `quarterdeckd token` and earlier releases
    QString issuerName; ///< of that certificate
    qint64 created = 0;
};

/// `path` is a key below control::kTokens, control::kWorkerTokens or kAccounts.
Grant grantOf(const QString &path, const QByteArray &value);

/// Whether the grant ends with the revocation of this console.
bool endsWith(const Grant &grant, const QString &key, const KeyRecord &console);
/// Whether it has ended with any console.
bool hasEnded(const State &state, const Grant &grant);

} // namespace qd::access
