// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/cluster_listing.h"

namespace qd::api {

inline constexpr char kAnyone[] = "anyone";
/// It depends on a firewall rule that the agent cannot evaluate.
inline constexpr char kPerhapsAnyone[] = "perhaps anyone";

struct OpenPort {
    QString id;
    QString nodeName;
    QString protocol; ///< "tcp" or "udp"
    int port = 0;
    QStringList addresses; ///< of the node
    QStringList from;      ///< ranges of clients, or one of the words above
    QString reason;
    QD_FIELDS(id, nodeName, protocol, port, addresses, from, reason)
};

using OpenPorts = ClusterListing<OpenPort>;

inline constexpr Method<NoParameters, OpenPorts> kOpenPorts{
    "ports.open", Access::Viewer, "List the ports that other machines can reach, and who may."};
inline constexpr Method<NoParameters, OpenPorts> kNodeOpenPorts{
    "nodeports.open", Access::Node, "Get this node's part of ports.open.", Effect::Read};

} // namespace qd::api
