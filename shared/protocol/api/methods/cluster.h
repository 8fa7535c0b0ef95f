// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/raft_status.h"

namespace qd::api {

struct AgentInfo {
    QString nodeId;
    qint64 started = 0; ///< milliseconds since 1970
    QString version;
    QStringList warnings = {}; ///< settings that leave the node open to unauthenticated callers
    QD_FIELDS(nodeId, started, version, warnings)
};

struct TokenRequest {
    QString kind;                     ///< "node", "worker" or "console"
    std::optional<QString> role;      ///< of a console
    std::optional<qint64> ttl = {};   ///< of a worker token, in seconds; 0: it never expires
    std::optional<QString> name = {}; ///< of a worker token, for token.list
    std::optional<bool> reusable =
        {}; ///< a node token that admits any number of voters for an hour
    QD_FIELDS(kind, role, ttl, name, reusable)
};

struct IssuedToken {
    QString token;
    QDateTime expires;
    QD_FIELDS(token, expires)
};

inline constexpr Method<NoParameters, Listing<Node>> kNodeList{
    "node.list", Access::Viewer, "List the nodes."};
inline constexpr Method<NodeId, void> kNodeRemove{
    "node.remove", Access::Admin, "Remove a node from the cluster."};
inline constexpr Method<NoParameters, Listing<RaftStatus>> kRaftStatus{
    "raft.status", Access::Viewer, "Get every member's Raft status."};
inline constexpr Method<NodeId, void> kRaftPromote{
    "raft.promote", Access::Admin, "Promote a learner or a worker to voter."};
inline constexpr Method<NodeId, NodeId> kRaftTransfer{
    "raft.transfer", Access::Operator, "Transfer leadership."};
inline constexpr Method<NoParameters, AgentInfo> kAgentAbout{
    "agent.about", Access::Viewer, "Get the agent's version and start time."};
inline constexpr Method<NoParameters, void> kAgentRestart{
    "agent.restart", Access::Admin, "Restart the agent."};
inline constexpr Method<TokenRequest, IssuedToken> kClusterToken{
    "cluster.token", Access::Admin, "Create a token for joining or pairing."};
inline constexpr Collection<Node> kNodes{"nodes", "id", "The nodes of the cluster."};
inline constexpr Collection<RaftStatus> kRaft{"raft", "nodeId", "The Raft status of each member."};

} // namespace qd::api
