// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/model.h"
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "shared/protocol/api/methods/network_policy.h"

namespace qd::policy {

struct NodeAddresses {
    QString name;
    Ipv4 address = 0;
    Ipv4 overlaySource = 0; ///< the source of its packets to other nodes' pods
    QList<Ipv4> others;     ///< of its overlay device and bridges
};

/// Whether the policy allows a new connection, and which rules decide.
Result<api::NetworkVerdict> check(
    const Inputs &inputs, const QList<NodeAddresses> &nodes, const api::NetworkCheck &request,
    const network::Subnet &services = network::kDefaultServiceRange);

} // namespace qd::policy
