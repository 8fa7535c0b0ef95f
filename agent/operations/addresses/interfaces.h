// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/driver/netlink.h"
#include "shared/base/clock.h"
#include "shared/os/file_descriptor.h"

#include <QMap>

namespace qd::addresses {

/// By address: why this node cannot hold it.
using Obstacles = QMap<QString, QString>;

/// Puts floating addresses on this node's interfaces, and announces them. Every call blocks.
class Interfaces {
public:
    struct Placement {
        QString device; ///< empty: the interface whose network contains the address
        qint64 renewableUntilMs = 0;
        /// Until then, a renewal gives it the long lifetime. While it is set, none shortens that.
        std::optional<qint64> keepableUntilMs = {};
    };
    using Placements = QMap<QString, Placement>; ///< by address

    explicit Interfaces(const Clock &clock)
        : m_clock(clock)
    {
    }

    /// Renews the addresses whose lease allows it. After a success, the kernel has none that is
    /// unlisted or has an obstacle.
    Result<Obstacles> sync(const Placements &placements);
    /// Whether the last sync() may have left an address with the long lifetime. It does not remove
    /// those of an earlier run, which stay until they are renewed or expire.
    bool hasKept() const { return m_hasKept; }

private:
    struct Placed {
        network::Address address;
        qint64 sinceMs = 0;
        qint64 announceMs = 0;
        bool isKept = false;
    };
    Result<void> renew(network::Netlink &netlink, Placed &placed, const Placement &placement);

    const Clock &m_clock;
    FileDescriptor m_packets; ///< kept open, because closing a packet socket is slow
    QMap<QString, Placed> m_placed;
    /// A node that has failed to add an address leaves it to the others for a while.
    Obstacles m_failures;
    qint64 m_retryMs = 0;
    bool m_hasKept = true;
};

} // namespace qd::addresses
