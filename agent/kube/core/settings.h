// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/formats/kube/load_balancer.h"

#include <QHostAddress>
#include <algorithm>
#include <array>

/// The fixed addresses and names of a cluster.
namespace qd::kube {

inline constexpr quint16 kDefaultApiPort = 6443;

/// The cluster IP of default/kubernetes: the first address of the Service range.
inline QString apiAddress(const network::Subnet &services)
{
    return QHostAddress(services.address + 1).toString();
}

/// The name server of pods.
inline QString dnsAddress(const network::Subnet &services)
{
    return QHostAddress(services.address + 10).toString();
}

inline const QString kClusterDomain = QStringLiteral("cluster.local");
/// Has the CA's certificate in every namespace.
inline const QString kRootCaConfigMap = QStringLiteral("kube-root-ca.crt");
inline constexpr int kMinNodePort = 30000;
inline constexpr int kMaxNodePort = 32767;

/// SSH, the cluster's own ports and the node ports, which no LoadBalancer Service gets.
inline bool isReservedOnNodes(qint64 port)
{
    constexpr std::array reserved{22, 753, 2379, 2380, 4001, 6443, 7001, 7443, 8285, 8472};
    return std::ranges::count(reserved, port) > 0 || (port >= kMinNodePort && port <= kMaxNodePort);
}

/// Of the stored JSON.
inline constexpr qsizetype kMaxObjectBytes = 1536 << 10;

} // namespace qd::kube
