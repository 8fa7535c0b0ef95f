// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/cluster_listing.h"
#include "shared/protocol/model/node_update.h"

/// The update engine of each node. `node` is a name or machine ID; empty: the connected node.
namespace qd::api {

struct UpdateTarget {
    QString node;
    QD_FIELDS(node)
};

/// Fields that are absent stay as they are. An empty one returns to its default.
struct UpdateConfiguration {
    QString node;
    std::optional<QString> group;
    std::optional<QString> server;
    std::optional<QString> strategy;
    std::optional<QString> windowStart;
    std::optional<QString> windowLength;
    std::optional<QString> lockGroup;
    std::optional<QString> rateLimit; ///< bytes per second, such as "10M"
    QD_FIELDS(node, group, server, strategy, windowStart, windowLength, lockGroup, rateLimit)
};

struct UpdateRollback {
    QString node;
    bool reboot = true; ///< false: only select the other slot for the next boot
    QD_FIELDS(node, reboot)
};

struct UpdateReset {
    QString node;
    bool retry = false; ///< also forget the versions that the node skips
    QD_FIELDS(node, retry)
};

inline constexpr Method<NoParameters, ClusterListing<NodeUpdate>> kUpdateStatus{
    "update.status", Access::Viewer, "Get the update state of all nodes."};
inline constexpr Method<UpdateTarget, NodeUpdate> kUpdateCheck{
    "update.check", Access::Operator, "Check for an update now. A download continues afterwards."};
inline constexpr Method<UpdateConfiguration, NodeUpdate> kUpdateConfigure{
    "update.configure", Access::Admin, "Change a node's update.conf and apply it."};
inline constexpr Method<UpdateRollback, NodeUpdate> kUpdateRollback{
    "update.rollback", Access::Admin, "Return to the version in the other slot."};
inline constexpr Method<UpdateReset, NodeUpdate> kUpdateReset{
    "update.reset", Access::Operator, "Discard a staged update."};
inline constexpr Collection<NodeUpdate> kNodeUpdates{
    "nodeUpdates", "id", "The update state of all nodes."};
inline constexpr Collection<NodeUpdate> kNodeUpdate{
    "nodeUpdate", "id", "One row: the update state of the connected node."};

} // namespace qd::api
