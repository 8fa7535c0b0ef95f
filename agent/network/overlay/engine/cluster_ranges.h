// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/base/result.h"

#include <QList>

/// The address ranges of a cluster, and their conflicts with a machine's own networks.
namespace qd::network {

inline constexpr Subnet kDefaultServiceRange{0x0a640000, 16}; // 10.100.0.0/16
inline constexpr int kMinServicePrefix = 12;
inline constexpr int kMaxServicePrefix = 24;
/// Holds the Service range. Absent in a cluster that uses the default.
inline constexpr char kServiceRangeKey[] = "/registry/ranges/services";

struct ClusterRanges {
    std::optional<Subnet> pods; ///< none: the cluster has no pod network
    Subnet services = kDefaultServiceRange;
    bool arePodsRequested = false; ///< by --pod-network, as opposed to the default
    bool isEncrypted = false;      ///< the pod network starts with WireGuard

    bool operator==(const ClusterRanges &) const = default;
};

/// Addresses that a machine already uses for something else.
struct UsedRange {
    Subnet range;
    QString description; ///< such as "the route to 10.0.0.0/24 on eth0"
    /// Reached through a gateway. Such a route may be an aggregate, so a smaller range within it
    /// is no conflict.
    bool isRemote = false;
};

/// The description of the first conflict; empty if there is none.
QString findConflict(const Subnet &range, const QList<UsedRange> &used);

/// Checks the range in `text`. If that is empty, returns the first default without a conflict.
Result<Subnet> choosePodRange(const QString &text, const QList<UsedRange> &used);
Result<Subnet> chooseServiceRange(const QString &text, const QList<UsedRange> &used);
/// The arguments are those of --pod-network and --service-network.
Result<ClusterRanges>
chooseClusterRanges(const QString &pods, const QString &services, QList<UsedRange> used);

/// flannel's configuration of a vxlan network.
QByteArray vxlanConfig(const Subnet &network);
QByteArray encryptedConfig(const Subnet &network);

/// Outside the private, shared, link-local, loopback and multicast ranges.
bool isPublic(Ipv4 address);

/// The file in which `init` leaves the ranges for the first agent. Empty if there is nothing to do.
QByteArray formatClusterRanges(const ClusterRanges &ranges);
Result<ClusterRanges> parseClusterRanges(const QByteArray &json);

} // namespace qd::network
