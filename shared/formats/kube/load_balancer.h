// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

/// The annotations and conditions that say where a LoadBalancer Service gets its addresses.
namespace qd::kube {

/// With the value "nodes", which a new LoadBalancer Service gets by default, it takes the nodes'
/// addresses. With "none" it does not.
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
