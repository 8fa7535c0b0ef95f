// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct Voter {
    QString machineId;
    QString name;
    QString address;
    qint64 controlPort = 0;
    QD_FIELDS(machineId, name, address, controlPort)
    bool operator==(const Voter &) const = default;
};

struct WorkerJoinRequest {
    QString secret;
    QString csr;
    QString machineId;
    QString name;
    QString address;
    qint64 controlPort = 0; ///< 0: the standard port
    QD_FIELDS(secret, csr, machineId, name, address, controlPort)
};

struct WorkerJoinReply {
    QString certificate;
    QString ca;
    QString clusterId;
    QString clusterName;
    QList<Voter> voters;
    QD_FIELDS(certificate, ca, clusterId, clusterName, voters)
};

/// What a worker needs to know about the voters.
struct VoterSet {
    QList<Voter> voters;
    QString ca; ///< the fingerprint of the CA that issues certificates
    QD_FIELDS(voters, ca)
    bool operator==(const VoterSet &) const = default;
};

struct WorkerReport {
    VoterSet known;
    QString address;
    qint64 controlPort = 0;
    qint64 expiry = 0; ///< of its certificate, in seconds since 1970
    QD_FIELDS(known, address, controlPort, expiry)
};

struct WorkerCertificate {
    QString certificate;
    QString ca;
    QD_FIELDS(certificate, ca)
};

struct EtcdTunnel {
    bool tls = false; ///< the client starts with a TLS handshake
    QD_FIELDS(tls)
};

struct VoterInvitation {
    QString token;
    QString peer; ///< address and control port of the voter to join through
    QD_FIELDS(token, peer)
};

struct WorkerToken {
    QString id;
    QString name;
    QDateTime created;
    QDateTime expires;  ///< invalid: never
    bool valid = false; ///< false once the CA has been replaced
    QD_FIELDS(id, name, created, expires, valid)
};

struct TokenId {
    QString id;
    QD_FIELDS(id)
};

inline constexpr Method<WorkerJoinRequest, WorkerJoinReply> kWorkerJoin{
    "worker.join", Access::Newcomer, "Join the cluster as a worker."};
inline constexpr Method<WorkerReport, VoterSet> kWorkerFollow{
    "worker.follow", Access::Worker, "Wait until the voters or the CA change."};
inline constexpr Method<NoParameters, WorkerCertificate> kWorkerRenew{
    "worker.renew", Access::Worker, "Renew the calling worker's certificate."};
inline constexpr Method<EtcdTunnel, RawBytes> kWorkerEtcd{
    "worker.etcd", Access::Worker, "Open an unprivileged connection to the etcd API."};
inline constexpr Method<VoterInvitation, void> kWorkerBecomeVoter{
    "worker.becomeVoter", Access::Node, "Make this worker join as a voter and restart."};
inline constexpr Method<NoParameters, void> kMemberBecomeWorker{
    "member.becomeWorker", Access::Node, "Make this voter restart as a worker once it is removed."};
inline constexpr Method<NodeId, void> kNodeDemote{
    "node.demote", Access::Admin, "Demote a voter to worker."};
inline constexpr Method<NoParameters, Items<WorkerToken>> kTokenList{
    "token.list", Access::Admin, "List the worker tokens.", Effect::Read};
inline constexpr Method<TokenId, void> kTokenRevoke{
    "token.revoke", Access::Admin, "Revoke a worker token."};

} // namespace qd::api
