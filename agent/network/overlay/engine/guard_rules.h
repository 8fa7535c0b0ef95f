// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/lease.h"
#include "agent/network/overlay/engine/node_traffic.h"

/// The nftables table that keeps other machines from the addresses of pods and Services. It also
/// sets the source address with which the clients of Services enter a tunnel, and has the rules
/// of node_traffic.h and visitors.h.
namespace qd::network {

inline constexpr char kGuardTable[] = "quarterdeck-guard";

/// IPv4 addresses and ranges, separated by commas or white space; at most kMaxValueBytes.
Result<QList<Subnet>> parseAllowedRanges(const QByteArray &text);

/// Each script replaces only its own chains, so a restarted agent keeps those whose input it does
/// not know yet. This one creates the table, and must precede the others.
QByteArray guardBaseScript(const QList<Subnet> &allowed);
QByteArray guardServicesScript(const Subnet &services);
/// `uplink` is an interface index. Without an assignment, it empties the overlay's chains.
QByteArray guardOverlayScript(
    const std::optional<Assignment> &assignment, int uplink, const NodeTraffic &traffic);

struct GuardInputs {
    QList<Subnet> allowed;
    std::optional<Subnet> services;
    std::optional<Assignment> assignment;
    QByteArray uplink; ///< its name
};

/// chainChanges() for the iptables chains that stand in for the table while nft fails. They admit
/// no more than the table does. Without inputs, it removes them.
QByteArray guardFallbackChanges(const QByteArray &saved, const std::optional<GuardInputs> &inputs);

} // namespace qd::network
