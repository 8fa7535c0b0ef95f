// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/membership/identity.h"
#include "shared/async/task.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/rpc/join_client.h"
#include "shared/net/security/authority.h"
#include "shared/protocol/api/methods/cluster.h"

#include <QObject>

namespace qd::node {

/// This machine as a member that has no id yet. code::badInput: it has no machine id.
Result<MemberInfo> thisMachine(const Config &config);
/// The identity and the host names in a member's certificate.
security::Subject certificateSubject(const MemberInfo &member);

/// Makes a cluster with this machine as its first node: authority, certificate, identity.
/// code::conflict when a node lives in the state folder already.
Result<NodeIdentity> initCluster(const Config &config);

/// Makes this machine a member of a cluster, with a token. The cluster's authority is compared with
/// the token's fingerprint before the token's secret, or anything else, is sent.
class Joining final : public QObject {
    Q_OBJECT
public:
    using Done = std::function<void(Result<NodeIdentity>)>;
    explicit Joining(Config config);
    ~Joining() override;

    /// The state directory is that of a worker which is being promoted.
    void replaceWorker() { m_replacesWorker = true; }
    /// `peer` is an address or address:port of any member. `done` once.
    void start(const QString &token, const QString &peer, Done done);

private:
    void ask();
    Result<NodeIdentity> accept(const QCborMap &answer) const;

    Config m_config;
    QByteArray m_key;
    Done m_done;
    bool m_replacesWorker = false;
    std::unique_ptr<rpc::JoinClient> m_client;
};

/// Calls the running agent of this voter as an admin, with the node's own certificate.
Task<QCborMap>
callOwnAgent(Config config, QString method, QCborMap params, int deadlineMs = 10'000);
Task<QString> requestToken(Config config, api::TokenRequest request);

} // namespace qd::node
