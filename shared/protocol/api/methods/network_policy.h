// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/cluster_listing.h"
#include "shared/protocol/model/policy_endpoint.h"

namespace qd::api {

struct NetworkCheck {
    QString from; ///< a pod, Calico container or node, or an IPv4 address
    QString to;
    QString port; ///< such as "80" or "53/udp"; "icmp" or empty: a ping
    QD_FIELDS(from, to, port)
};

struct NetworkDecision {
    bool allowed = false;
    QString rule; ///< the rule that decides, or why none does
    QD_FIELDS(allowed, rule)
};

struct NetworkVerdict {
    bool allowed = false; ///< by both sides
    QString from;         ///< the full name
    QString to;
    NetworkDecision egress;  ///< at the source
    NetworkDecision ingress; ///< at the destination
    QStringList warnings;
    QD_FIELDS(allowed, from, to, egress, ingress, warnings)
};

inline constexpr Method<NetworkCheck, NetworkVerdict> kNetworkCheck{
    "network.check", Access::Viewer, "Find out whether network policy allows a connection."};
inline constexpr Method<NoParameters, ClusterListing<PolicyEndpoint>> kNetworkPolicyList{
    "network.policy", Access::Viewer, "List the pods and containers whose traffic is filtered."};
inline constexpr Collection<PolicyEndpoint> kPolicyEndpoints{
    "policyEndpoints", "id", "The filtered pods and containers of all nodes."};
inline constexpr Collection<PolicyEndpoint> kNodePolicyEndpoints{
    "nodePolicyEndpoints", "id", "The filtered pods and containers of the connected node."};

} // namespace qd::api
