// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/cluster_ranges.h"
#include "shared/protocol/api/methods/mesh.h"
#include "shared/protocol/api/stored_record.h"

/// The members of the mesh and their addresses.
namespace qd::mesh {

using Member = api::MeshMember;
using network::Ipv4;
using network::Subnet;

/// Every member probes every other once a second.
inline constexpr qsizetype kMaxMembers = 100;
inline constexpr qsizetype kMaxAddresses = 16;
/// The time that an enrolled machine has for joining.
inline constexpr int kEnrollmentSeconds = 900;
inline constexpr api::RecordFormat kMemberFormat{"a mesh member", 1, 8 << 10};

/// Members have the lower half of the /16, and their link addresses the upper half.
inline constexpr Ipv4 kLinkAddressBit = 0x8000;
/// Unlike a member's address, it is never relayed, so that probes to it test the direct path.
inline Ipv4 linkAddress(Ipv4 address)
{
    return address | kLinkAddressBit;
}
Subnet networkOf(Ipv4 address);
/// 0 if it has none.
Ipv4 addressOf(const Member &member);
QString memberKey(const QString &machineId);

/// A host name or an IP address, without a port.
bool isHost(const QString &text);
/// Checks all but the address.
Result<void> checkOffer(const Member &member);
Result<Member> parseMember(const QByteArray &json);
/// A node may change how it is reached, but not who it is.
bool isSameMember(const Member &before, const Member &after);
/// The valid members other than `self`, by address. Of two with one key or address, the first
/// stays.
QList<Member> peersOf(const Member &self, const QList<Member> &members);

/// `text` is a private /16, or "on" or empty for a default that is free.
Result<Subnet> chooseNetwork(const QString &text, const QList<network::UsedRange> &used);
/// The first free address after `last`, so that a removed node's address is reused late.
Ipv4 nextAddress(const Subnet &range, Ipv4 last, const QList<Member> &members);

} // namespace qd::mesh
