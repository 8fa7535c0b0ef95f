// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace qd {

/// A node serves its published TCP port N at the address kRelayNetwork + N, so that N itself stays
/// free for other programs. A local cluster finds the published ports by these sockets.
inline constexpr quint32 kRelayNetwork = 0x7ffe0000; // 127.254.0.0/16
/// Below 1024, so that no unprivileged program can take it.
inline constexpr quint16 kRelayPort = 754;

} // namespace qd
