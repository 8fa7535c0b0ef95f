// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/raft_status.h"

namespace qd::api {

/// A port of 0 means the standard port.
struct Member {
    QString raftId;
    QString machineId;
    QString name;
    QString address;
    std::optional<QString> etcdAddress; ///< default: address
    qint64 peerPort = 0;
    qint64 etcdPort = 0;
    qint64 controlPort = 0;
    std::optional<QStringList> peerUrls;
    std::optional<QStringList> clientUrls;
    std::optional<bool> announced;  ///< an operator added it before it started
    std::optional<int> storeFormat; ///< the newest format that it reads; only 0.5 checks it
    QD_FIELDS(
        raftId, machineId, name, address, etcdAddress, peerPort, etcdPort, controlPort, peerUrls,
        clientUrls, announced, storeFormat)
};

struct RaftId {
    QString raftId;
    QD_FIELDS(raftId)
};

struct MemberUrls {
    QString raftId;
    QStringList peerUrls;
    QD_FIELDS(raftId, peerUrls)
};

struct Admitted {
    QString raftId;
    QList<Member> members;
    QD_FIELDS(raftId, members)
};

struct JoinRequest {
    QString secret;
    QString csr;
    QString machineId;
    QString name;
    QString address;
    std::optional<QString> etcdAddress; ///< default: address
    qint64 peerPort = 0;
    qint64 etcdPort = 0;
    qint64 controlPort = 0;
    std::optional<QStringList> peerUrls;
    std::optional<int> storeFormat; ///< as in Member
    QD_FIELDS(
        secret, csr, machineId, name, address, etcdAddress, peerPort, etcdPort, controlPort,
        peerUrls, storeFormat)
};

struct JoinReply {
    QString certificate;
    QString ca;
    QString caKey;
    QString clusterId;
    QString clusterName;
    QString raftId;
    QList<Member> members;
    QMap<QString, QString> externalEtcd; ///< its settings; empty for the embedded store
    QD_FIELDS(certificate, ca, caKey, clusterId, clusterName, raftId, members, externalEtcd)
};

struct PairRequest {
    QString secret;
    QString csr;
    QString name;
    QD_FIELDS(secret, csr, name)
};

struct PairReply {
    QString certificate;
    QString ca;
    QString clusterId;
    QString clusterName;
    QString role;
    QD_FIELDS(certificate, ca, clusterId, clusterName, role)
};

inline constexpr Method<JoinRequest, JoinReply> kClusterJoin{
    "cluster.join", Access::Newcomer, "Join the cluster as a node."};
inline constexpr Method<PairRequest, PairReply> kClusterPair{
    "cluster.pair", Access::Newcomer, "Obtain a client certificate."};
inline constexpr Method<Member, Admitted> kMemberAdmit{
    "member.admit", Access::Node, "Ask the leader to admit a member."};
inline constexpr Method<Member, Admitted> kMemberUpdate{
    "member.update", Access::Node, "Update a member's own entry."};
inline constexpr Method<MemberUrls, Admitted> kMemberReserve{
    "member.reserve", Access::Node, "Add a member that has not started yet."};
inline constexpr Method<MemberUrls, Admitted> kMemberMove{
    "member.move", Access::Node, "Change a member's peer URLs."};
inline constexpr Method<RaftId, void> kMemberRemove{
    "member.remove", Access::Node, "Ask the leader to remove a member."};
inline constexpr Method<RaftId, RaftId> kMemberTransfer{
    "member.transfer", Access::Node, "Ask the leader to transfer leadership."};
inline constexpr Method<RaftId, void> kMemberPromote{
    "member.promote", Access::Node, "Ask the leader to promote a learner."};
inline constexpr Method<NoParameters, RaftStatus> kRaftLocal{
    "raft.local", Access::Agent, "Get this member's Raft status.", Effect::Read};

} // namespace qd::api
