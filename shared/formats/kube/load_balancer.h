// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

/// The annotations and conditions that say where a LoadBalancer Service gets its addresses.
namespace qd::kube {

/// With the value "nodes", a LoadBalancer Service gets the nodes' addresses. A Service of version
/// 0.1 lacks it, so that an upgrade takes no port from a node's own programs.
inline const QString kBalancerAnnotation = QStringLiteral("quarterdeck/load-balancer");
/// Says whether such a Service has got them.
inline const QString kBalancerCondition = QStringLiteral("NodeAddressesAssigned");

/// On a Service: a pool's name, or "none" for the nodes' addresses.
inline constexpr QLatin1String kPoolAnnotation("quarterdeck/address-pool");
/// On the namespace kube-system, while there are pools: "manual" if all are, else "auto". The
/// controllers see only API objects, and must not give a new Service the nodes' ports first.
inline constexpr QLatin1String kPoolModeAnnotation("quarterdeck/address-pools");
/// While a Service has this condition, the address pools own its status.
inline constexpr QLatin1String kPoolCondition("FloatingAddressAssigned");

} // namespace qd::kube
