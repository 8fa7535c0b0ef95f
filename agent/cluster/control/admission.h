// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/store/client/store_client.h"
#include "shared/net/rpc/serve.h"
#include "shared/net/security/authority.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/membership.h"

namespace qd::control {

/// Admits newcomers: cluster.token, cluster.join, cluster.pair (S-02). A token's secret is known to
/// the cluster only by its SHA-256, as a hidden key of the store with a time to live; it is taken
/// by compare-and-delete, so of two who use it at once one gets in.
class Admission {
public:
    struct About {
        QString clusterId;
        QString clusterName;
    };
    Admission(
        security::Authority authority, About about, store::StoreClient &store,
        Membership &membership);

    void addMethods(rpc::Methods &methods);

    struct Hooks {
        /// An error while the CA must not issue certificates.
        std::function<Result<void>()> mayIssue;
        /// Records a console's certificate before the console receives it.
        std::function<void(const QByteArray &certificatePem, std::function<void(Result<void>)>)>
            record;
        /// Handles cluster.token for the kind "worker".
        std::function<void(const rpc::CallOf<api::kClusterToken> &)> makeWorkerToken = {};
        /// Whether a token has ended with its issuer's access, though it is not deleted yet.
        std::function<bool(const store::Node &)> hasEnded = {};
    };
    void setHooks(Hooks hooks) { m_hooks = std::move(hooks); }
    void setAuthority(security::Authority authority);

    using TokenAnswer = std::function<void(Result<QString>)>;
    /// For cluster.token and `quarterdeckd token`. `kind`: node or console; `role` of a console.
    void makeToken(
        const QString &kind, const QString &role, TokenAnswer done, bool reusable = false,
        const rpc::Caller &issuer = {});
    /// Deletes a token of makeToken(). One that was used or has expired is no error.
    void revokeToken(const QString &text, std::function<void(Result<void>)> done);

private:
    struct Grant {
        QString kind;
        QString role;
        QString name; ///< fixed by an invitation
    };
    void
    take(const QByteArray &secret, const QString &kind, std::function<void(Result<Grant>)> done);
    Result<void> mayIssue() const;
    void join(const rpc::CallOf<api::kClusterJoin> &call);
    void pair(const rpc::CallOf<api::kClusterPair> &call);

    security::Authority m_authority;
    About m_about;
    Hooks m_hooks;
    store::StoreClient &m_store;
    Membership &m_membership;
};

/// Refuses a joining node whose release is too old. That includes 0.5: it cannot be told from
/// earlier releases, and in a migrated cluster it would run containers unconfined.
Result<void> requireJoinableRelease(const rpc::Caller &newcomer);

/// A token's record with the console that issues it, so that it ends when that is revoked.
QJsonObject issuedBy(const rpc::Caller &caller, QJsonObject record);

/// The kind of a console's token that fixes the user's name.
inline const QString kInvitationKind = QStringLiteral("invitation");
inline constexpr int kTokenSeconds = 900;
inline constexpr int kReusableTokenSeconds = 3600;
/// The tokens of voters and consoles.
inline const QString kTokens = QStringLiteral("/_qd/tokens");
/// Apart from the single-use tokens, so that no agent of any version accepts one for a voter.
inline const QString kWorkerTokens = QStringLiteral("/_qd/workers/tokens");

} // namespace qd::control
