// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/calico.h"
#include "agent/kube/policy/engine/kubernetes.h"
#include "agent/network/overlay/engine/lease.h"

/// The policy model: all sources of policy, resolved to addresses and ports. Both the nftables
/// script and the answers of network.check derive from it.
namespace qd::policy {

struct Inputs {
    QList<Pod> pods; ///< of two pods with one address on one node, the first counts
    QMap<QString, kube::StringMap> namespaceLabels;
    QList<NetworkPolicy> policies;
    Calico calico;
    QList<Service> services = {}; ///< only if a policy is marked, or a namespace confined
    QList<network::NodeRecord> nodes = {};
    RangeSet nodePorts = {}; ///< the TCP ports of the nodes that confined pods may use
};

struct Rule {
    QString origin; ///< such as "NetworkPolicy default/web, ingress rule 1"
    bool allows = true;
    int protocol = 0; ///< 0: any
    int icmpType = -1;
    int icmpCode = -1;
    RangeSet sources = RangeSet::all();
    RangeSet destinations = RangeSet::all();
    RangeSet sourcePorts = RangeSet::all();
    RangeSet destinationPorts = RangeSet::all();
};

/// One direction of an endpoint. The first matching rule decides; without one, it is dropped.
struct Filter {
    QStringList sources;    ///< the policies and profiles; empty: all traffic is allowed
    QList<qsizetype> lists; ///< indexes of Model::lists

    bool isIsolated() const { return !sources.isEmpty(); }
};

struct Endpoint {
    enum class Type { Pod, Container, Node, External };

    Type type = Type::External;
    QString name; ///< "pod/NAMESPACE/NAME", "container/NAME", "node/NAME" or an address
    QString node;
    QList<Ipv4> addresses;
    QString interface; ///< containers only
    QString mac;
    Filter ingress;
    Filter egress;
    Filter
        confinement; ///< of its namespace; must pass as well as `egress`, which its user can widen
    QStringList problems;  ///< what cannot be read, and therefore allows nothing
    bool isSealed = false; ///< it cannot reach its own node either, except for DNS
    int port = 0;          ///< see Pod; only while the cluster has an isolated application
    RangeSet neighbours;   ///< the pods whose broadcasts pass its isolation

    bool isFiltered() const
    {
        return ingress.isIsolated() || egress.isIsolated() || confinement.isIsolated();
    }
};

struct Model {
    QList<Endpoint> endpoints;
    QList<QList<Rule>> lists;
    RangeSet nodePorts = {}; ///< see Inputs
};

/// The model has only the pods and containers that `isWanted` accepts. It sees them without
/// filters.
Model compile(const Inputs &inputs, const std::function<bool(const Endpoint &)> &isWanted);

} // namespace qd::policy
