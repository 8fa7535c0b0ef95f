// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>

namespace qd::kube::proxy {

/// The other program that listens on a published port, in ascending precedence.
enum class Rival { None, User, System };

/// Whether a node serves a published port. Its NAT rule would take a rival's traffic, so the port
/// goes to a rival that was there first. A system's program gets it also later, because the order
/// at boot is chance. A user's does not, or any user could capture the Service's clients.
struct PortClaim {
    /// How long a port is kept for a rival that may be restarting.
    static constexpr qint64 kRestartMs = 5'000;

    bool isServed = false;
    qint64 reservedUntilMs = 0;

    void observe(Rival rival, qint64 nowMs)
    {
        if (rival == Rival::System || (rival == Rival::User && !isServed))
            reservedUntilMs = nowMs + kRestartMs;
        isServed = nowMs >= reservedUntilMs;
    }
};

} // namespace qd::kube::proxy
