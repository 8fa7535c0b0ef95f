// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/lease.h"

/// The nftables table that keeps other machines from the addresses of pods and Services.
namespace qd::network {

inline constexpr char kGuardTable[] = "quarterdeck-guard";

/// IPv4 addresses and ranges, separated by commas or white space; at most kMaxValueBytes.
Result<QList<Subnet>> parseAllowedRanges(const QByteArray &text);

/// Each script replaces only its own chains, so a restarted agent keeps those whose input it does
/// not know yet. This one creates the table, and must precede the others.
QByteArray guardBaseScript(const QList<Subnet> &allowed);
QByteArray guardServicesScript(const Subnet &services);
/// `uplink` is an interface index. Without an assignment, it empties the overlay's chains.
QByteArray guardOverlayScript(const std::optional<Assignment> &assignment, int uplink);
QByteArray guardRemovalScript();

} // namespace qd::network
