// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/volume_sites.h"

#include "agent/kube/scheduling/engine/sites.h"

namespace qd::volumes {

using namespace kube;

Result<void> checkSiteHasPeer(const State &state, const QString &node)
{
    const ObjectPtr own = state.find({Kind::Node, {}, node});
    const auto isElsewhere = [&own](const auto &other) {
        return scheduling::areApart(own, other.second);
    };
    if (!scheduling::loneNodes(state).contains(node) ||
        std::ranges::none_of(state.all(Kind::Node), isElsewhere))
        return {};
    return fail(
        code::conflict, "The site of " + node +
                            " has no second node for a replicated volume. Keep the volume in a "
                            "site with two nodes, or, " +
                            scheduling::kJoinSitesAdvice);
}

QString siteWarning(const State &state, const QString &node, const QString &peer)
{
    if (!scheduling::areApart(
            state.find({Kind::Node, {}, node}), state.find({Kind::Node, {}, peer})))
        return {};
    return "its copies on " + node + " and " + peer +
           " are in different sites, so each write waits for the line between them. Move it to a "
           "second node of one site, or, " +
           scheduling::kJoinSitesAdvice;
}

} // namespace qd::volumes
