// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/provision/plan.h"

/// Decides whether machines can form a cluster directly, or need the mesh. Pure.
///
/// One machine is the hub: the first voter of a new cluster, or else the connected node. Each new
/// machine tries the hub's addresses, and the hub then tries the address that the machine used.
/// NAT lets only one of the two succeed. A response alone proves nothing on a LAN, because another
/// home has other devices at the same addresses.
namespace qd::provision {

inline constexpr const char *kPublicNodeWarning =
    "The Internet can reach the cluster's routes and published ports through it; qdctl app list "
    "shows them. The node label node.kubernetes.io/exclude-from-external-load-balancers closes the "
    "ports";

/// What a machine found at an IPv4 address.
struct Contact {
    enum class Port { Silent, Refused, Open };

    QString source;                  ///< the address that it used; empty: it has no route
    Port controlPort = Port::Silent; ///< tried only without a `hostKey`
    QString hardwareAddress;         ///< of a neighbour on its LAN
    QString hostKey;
};
using Contacts = QMap<QString, Contact>; ///< by address

struct Reachability {
    const Machine *hub = nullptr; ///< null: a node of the cluster
    QMap<const Machine *, Contacts> toHub;
    Contacts fromHub;
    QStringList reachedByNode; ///< in its place: the addresses whose SSH port the node can open
};

/// Reads the output of kContactScript, and skips any other line.
Contacts parseContacts(const QByteArray &output);
/// The machines that have yet to enter the cluster, without the hub.
QList<const Machine *> newcomersOf(const Plan &plan, const Machine *hub);
/// The IPv4 addresses that the hub could have in a cluster without a mesh, the best first.
QStringList hubAddresses(const Plan &plan, const Machine *hub);
/// Fails if the machines could not connect even through a mesh.
Result<Network> chooseNetwork(const Plan &plan, const Reachability &found);
/// What the user should know about this machine in the plan's network.
QStringList networkWarnings(const Plan &plan, const Machine &machine);

/// Fails if a range of the existing cluster overlaps a network of this new machine.
Result<void> requireFreeRanges(const Plan &plan, const Facts &facts);
/// The networks of the other machines, which the founder must not choose as its ranges.
QStringList networksToAvoid(const Plan &plan, const Machine &founder);
/// Whether `quarterdeckd init` may give the pod network WireGuard, without a mesh.
bool willEncryptPods(const Plan &plan, const Machine &founder);

/// Whether the Internet reaches the machine at an IPv4 address of its own, also through 1:1 NAT.
bool hasPublicIpv4(const Machine &machine);
/// The SSH host, unless `nodeAddress` or the mesh already says as much. May be empty.
QString outsideAddressOf(const Machine &machine, const Plan &plan, const QString &nodeAddress);

} // namespace qd::provision
