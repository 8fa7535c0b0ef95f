// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>

namespace qd::mesh {

/// That of WireGuard over IPv6 on Ethernet.
inline constexpr int kDeviceMtu = 1420;

/// Finds the largest packet that a path carries from probes alone, as RFC 8899 does, because a
/// black hole sends no ICMP errors.
class MtuSearch {
public:
    MtuSearch() = default;
    explicit MtuSearch(int mtu);

    int mtu() const { return m_mtu; }
    /// After a change of the path.
    void restart();
    /// The sizes to probe. Call it once for each round in which small probes return.
    QList<int> nextRound();
    void noteReply(int size);

private:
    int m_mtu = kDeviceMtu;
    int m_round = 0;       ///< since the last search began
    int m_largest = 0;     ///< that has returned since then
    int m_unconfirmed = 0; ///< rounds since a probe of m_mtu returned
};

} // namespace qd::mesh
