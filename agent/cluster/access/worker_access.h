// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/grants.h"
#include "agent/cluster/access/local_ca.h"
#include "agent/cluster/control/worker_directory.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/invitations.h"
#include "shared/protocol/api/methods/worker_membership.h"

namespace qd::control {
class ControlService;
}

namespace qd::access {

inline constexpr qsizetype kMaxWorkers = 5'000;
inline constexpr qsizetype kMaxWorkerTokens = 100;
inline constexpr qint64 kDefaultWorkerTokenSeconds = 86'400;

/// A voter's side of a worker's credentials: tokens, joining, renewal and the list of voters.
class WorkerAccess final : public QObject {
    Q_OBJECT
public:
    /// Registers its methods with `control`. All arguments must outlive it.
    WorkerAccess(
        Registry &registry, const LocalCa &ca, store::StoreClient &store,
        control::ControlService &control);

    Task<api::IssuedToken> createToken(api::TokenRequest request, rpc::Caller caller);
    Task<QList<Grant>> readGrants();
    /// Issues a certificate and records the worker. The caller has authorized the request.
    Task<api::WorkerJoinReply> enroll(api::WorkerJoinRequest request, QVersionNumber release);

    QList<AccessEntry> entries(const QHash<QString, qint64> &seen, qint64 now) const;
    /// A rotation is complete only when every worker trusts the new CA alone.
    void addProgress(api::CaRotation &rotation) const;

private:
    using FollowCall = rpc::CallOf<api::kWorkerFollow>;

    Task<api::IssuedToken> invite(api::InviteRequest request, rpc::Caller caller);
    Task<api::IssuedToken> storeToken(QString directory, QJsonObject record, qint64 ttl);
    Task<QList<store::Node>> readTokens();
    Task<QList<store::Node>> readBelow(QStringList directories);
    Task<api::Items<api::PendingToken>> listAllTokens();
    Task<api::Items<api::WorkerToken>> listTokens();
    Task<> revokeToken(QString id);
    Task<api::WorkerJoinReply> join(api::WorkerJoinRequest request, QVersionNumber release);
    void follow(const FollowCall &call);
    void answerFollowers();
    Result<api::WorkerCertificate> renew(const rpc::Caller &caller) const;
    api::VoterSet voterSet() const;

    Registry &m_registry;
    const LocalCa &m_ca;
    store::StoreClient &m_store;
    control::ControlService &m_control;
    control::WorkerDirectory &m_directory;
    QString m_caId;            ///< of the installed CA
    api::VoterSet m_announced; ///< what the waiting workers know
    std::map<QString, FollowCall> m_followers;
    QTimer m_followTimer;
};

} // namespace qd::access
