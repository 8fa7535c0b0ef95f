// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace qd::node {

inline constexpr quint16 kStandardControlPort = 7443;

/// The control port of a member whose address already has an agent on the standard port. Members on
/// one address have distinct peer ports, so they can compute each other's: 2380 gives 7444.
constexpr quint16 fallbackControlPort(quint16 peerPort)
{
    constexpr int kOffset = 5064;
    return quint16(peerPort + kOffset <= 65'535 ? peerPort + kOffset : peerPort - kOffset);
}

} // namespace qd::node
