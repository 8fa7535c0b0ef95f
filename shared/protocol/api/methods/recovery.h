// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct LogPosition {
    qint64 term = 0;
    qint64 index = 0;
    QD_FIELDS(term, index)
};

inline constexpr Method<NoParameters, LogPosition> kRaftLastEntry{
    "raft.lastEntry", Access::Node, "Get the position of this member's last log entry.",
    Effect::Read};

struct AddressHints {
    QStringList addresses; ///< at most 64 IP addresses
    QD_FIELDS(addresses)
};

inline constexpr Method<AddressHints, void> kAgentReconnect{
    "agent.reconnect", Access::Node, "Have this agent look for lost voters at these addresses."};

struct RemovedMembers {
    QStringList raftIds;
    QD_FIELDS(raftIds)
};

inline constexpr Method<RemovedMembers, void> kMemberRemoved{
    "member.removed", Access::Node, "Stop this voter if a recovery has removed it."};

struct RestoreProof {
    QString proof; ///< an HMAC of the restored cluster's ID, under the CA's key
    QD_FIELDS(proof)
};

inline constexpr Method<RestoreProof, void> kMemberReplaced{
    "member.replaced", Access::Newcomer,
    "Stop this voter if its cluster was restored on its only worker."};

} // namespace qd::api
