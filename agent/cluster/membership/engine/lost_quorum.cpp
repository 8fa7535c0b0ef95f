// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/engine/lost_quorum.h"

namespace qd::recovery {
namespace {

bool isSurvivor(const Survey &survey, raft::NodeId id)
{
    return id == survey.self.id ||
           std::ranges::any_of(survey.others, [id](const MemberReport &other) {
               return other.id == id && other.survives();
           });
}

} // namespace

Result<void> requireLostQuorum(const Survey &survey)
{
    for (const MemberReport &member : QList{survey.self} + survey.others) {
        if (member.hasRemovedUs)
            return fail(
                code::conflict, member.name + " reports that this node was removed from the "
                                              "cluster; join it again with a new token");
        if (member.hasLeader)
            return fail(
                code::conflict,
                "the quorum is not lost: " + member.name +
                    " has a leader. To remove a lost voter, use `qdctl node remove`");
    }
    if (raft::isQuorum(survey.membership, [&](raft::NodeId id) { return isSurvivor(survey, id); }))
        return fail(
            code::conflict, "the quorum is not lost: enough voters survive. Start their agents, "
                            "and check that they reach each other's peer port");
    return {};
}

MemberReport newestSurvivor(const Survey &survey)
{
    MemberReport newest = survey.self;
    for (const MemberReport &other : survey.others) {
        if (other.survives() &&
            std::tie(other.lastTerm, other.lastIndex) > std::tie(newest.lastTerm, newest.lastIndex))
            newest = other;
    }
    return newest;
}

bool mayHaveLostWrites(const Survey &survey)
{
    // The others may have completed a change of voters, after which they needed no survivor.
    return raft::isJoint(survey.membership) ||
           raft::isQuorum(
               survey.membership, [&](raft::NodeId id) { return !isSurvivor(survey, id); });
}

} // namespace qd::recovery
