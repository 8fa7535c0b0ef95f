// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/etcd_api/auth/pages.h"
#include "agent/store/etcd_api/v3/call.h"
#include "agent/store/etcd_api/v3/permissions.h"
#include "shared/net/http/change.h"

namespace qd::etcd::v3 {

inline constexpr qint64 kTokenLifetimeSeconds = 3'600;

/// What a request needs beyond valid credentials.
struct Needs {
    KeyAccesses keys;
    bool administers = false; ///< a privileged caller, and the role root
};

/// Applies the rules for local users, and etcd's users and roles, to v3 calls.
///
/// A token is a user name and an expiry time, signed with that user's password hash. Every member
/// can therefore verify it without shared state, and a new password revokes it.
class Guard {
public:
    /// Both must outlive it.
    Guard(const auth::Pages &auth, const ClusterInfo &cluster)
        : m_auth(auth)
        , m_cluster(cluster)
    {
    }

    /// Whether this member knows the current users and roles well enough for check().
    bool isReady(auth::Access access) const;
    void whenReady(auth::Access access, std::function<void(const Result<void> &)> done) const;
    /// The error is a gRPC status.
    Result<void> check(Call &call, const Needs &needs);
    /// Exchanges a password for a token.
    void authenticate(
        const kv::AuthenticateRequest &request,
        std::function<void(const Result<QByteArray> &)> done);
    /// The audit record of a request that changes something protected, without its status.
    std::optional<http::Change>
    describe(const Call &call, const char *action, const Needs &needs) const;

private:
    struct Account {
        QByteArray hash;
        KeyAccesses grants;
        bool isRoot = false;
    };
    const Account *account(const QString &name);
    Result<const Account *> identify(const Call &call);

    const auth::Pages &m_auth;
    const ClusterInfo &m_cluster;
    std::map<QString, Account> m_accounts; ///< a cache, valid at m_accountsIndex
    quint64 m_accountsIndex = 0;
};

} // namespace qd::etcd::v3
