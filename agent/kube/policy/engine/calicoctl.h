// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/calico.h"
#include "agent/store/client/store_client.h"
#include "shared/protocol/model/container.h"

/// calicoctl's commands. The program sends its arguments to the agent, which plans them here.
namespace qd::policy {

struct CalicoCommand {
    QStringList arguments;
    QByteArray input;
    Keys keys;
    QString host;
    QString machineId;
    Ipv4 nodeIp = 0;
    QList<Ipv4> nodeAddresses;           ///< of all nodes
    QList<network::Subnet> localSubnets; ///< of this node's interfaces
    std::optional<Container> container;  ///< the one that containerNamedIn() names
    QByteArray random;                   ///< 21 bytes
};

/// Carried out in this order. The programs run once the rules for the writes are in place.
struct CalicoPlan {
    QList<store::WriteRequest> writes;
    QList<QStringList> programs;
    QStringList removedInterfaces;
    QString addedInterface; ///< to remove if a program fails
    QString output;
};

/// Empty unless it is a container command.
QString containerNamedIn(const QStringList &arguments);
/// An error's message is in calicoctl's wording.
Result<CalicoPlan> planCalicoCommand(const CalicoCommand &command);

} // namespace qd::policy
