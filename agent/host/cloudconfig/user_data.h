// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/cloudconfig/validate.h"
#include "shared/base/result.h"

#include <QByteArray>
#include <QStringList>

namespace qd::cloudconfig {

/// What a platform gave the node to begin with (ch7 2.2).
enum class UserDataKind {
    Empty,
    CloudConfig, ///< first line "#cloud-config"
    Script,      ///< first line "#!..."
    Ignition,    ///< JSON with Ignition's version
    Butane,      ///< YAML with the key "variant"
    Unknown
};
UserDataKind kindOf(const QByteArray &text);
/// What is wrong with the first line of user data of an unknown kind.
QString headerProblem(const QByteArray &text);

/// Whether it is applied once, and not at every boot.
inline bool appliesOnce(UserDataKind kind)
{
    return kind == UserDataKind::Ignition || kind == UserDataKind::Butane;
}

/// A node's addresses; empty: not known.
struct NodeAddresses {
    QByteArray privateIpv4, publicIpv4, privateIpv6, publicIpv6;
    bool operator==(const NodeAddresses &) const = default;
};

/// Puts the addresses for $private_ipv4 and the like in the whole text; "\$private_ipv4" stands for
/// itself (ch7 2.4).
QByteArray substituted(const QByteArray &text, const NodeAddresses &addresses);

/// A warning for each address variable that `text` uses and that would be replaced by nothing.
QList<Finding> emptyAddressWarnings(const QByteArray &text, const NodeAddresses &addresses);

/// Limits the output of one or more gzip streams in total.
struct UnpackBudget {
    qsizetype maxBytes = 64 << 20;
    qsizetype usedBytes = 0;
};

/// The text of gzip's data, and anything else as it is. code::corrupt: gzip's, and damaged;
/// code::limit: over the budget, which by default covers only this call.
Result<QByteArray> unpacked(const QByteArray &bytes, UnpackBudget *budget = nullptr);

/// User data as text: unpacked, within kMaxUserDataBytes, and decoded by decodeText().
Result<QByteArray> userDataText(const QByteArray &bytes);

} // namespace qd::cloudconfig
