// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/policy/engine/calico.h"

/// Changes to the node's network other than the nftables table. All of them block.
namespace qd::policy {

Result<QList<network::Subnet>> readLocalSubnets();
/// Passes the traffic between the ports of the pods' bridge through the IP hooks. False if
/// there is no bridge yet.
Result<bool> filterBridge();
/// Pod::port and Pod::mac; 0 if the namespace or its link is gone.
Result<std::pair<int, QString>> findPort(const QString &namespacePath);
/// Lets Calico's interfaces past the FORWARD policy that Docker sets, or undoes that.
Result<void> setCalicoForwarding(bool isOn);
/// Routes to each container: through its interface, or through its node. Removes other routes of
/// this module.
Result<void> syncCalicoRoutes(const Calico &calico, const QString &host, const QList<Ipv4> &nodes);

Result<void> runPrograms(const QList<QStringList> &programs);
/// A missing interface is no error.
Result<void> removeInterfaces(const QStringList &names);

} // namespace qd::policy
