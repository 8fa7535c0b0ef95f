// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/server/authenticator.h"
#include "shared/net/http/change.h"
#include "shared/protocol/api/wire.h"

namespace qd::deployments {

/// Identifies a credential without being one: a certificate, or the claims of a token.
struct Author {
    QString certificate; ///< DER in Base64
    QString ns;
    QString account;
    QString uid;
    qint64 expirySeconds = 0;
    QStringList bindings; ///< the names and UIDs of the token's pod, Secret and node
    QString issuer;
    /// Instead of those, for a call that the control port has authorized.
    QString caller = {};
    QString role = {};
    QD_FIELDS(certificate, ns, account, uid, expirySeconds, bindings, issuer, caller, role)
};

using Audit = std::function<void(const http::Change &)>;

/// The authenticator and `audit` are null in the simulator, which has only service accounts.
struct Authors {
    kube::Context context;
    kube::server::Authenticator *authenticator;
    Audit audit;

    /// Fails with code::unsupported for a caller that cannot be verified later.
    Result<Author> of(const kube::server::Call &call, const QByteArray &certificate) const;
    /// Of a control call, by its rpc::Caller::text() and role. A confined user has only their
    /// account.
    Result<Author> ofCaller(const QString &caller, const QString &role) const;
    /// As a request with that credential would be authenticated now.
    Task<kube::server::User> verify(Author author) const;
};

} // namespace qd::deployments
