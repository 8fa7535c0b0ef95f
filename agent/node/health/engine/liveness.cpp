// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/liveness.h"

#include <utility>

namespace qd::health {

QStringList Liveness::tick(qint64 nowMs)
{
    // After a stall of this process, heartbeats may be waiting in the sockets.
    if (nowMs - std::exchange(m_tickedMs, nowMs) > kHeartbeatMs)
        return {};
    QStringList fallen;
    qsizetype suspects = 0;
    for (auto it = m_workers.begin(); it != m_workers.end(); ++it) {
        if (nowMs - it->heardMs < kSuspectAfterMs)
            continue;
        ++suspects;
        if (!std::exchange(it->isSuspect, true))
            fallen.append(it.key());
    }
    if (suspects >= kMinOutageWorkers && 2 * suspects > m_workers.size())
        m_outageUntilMs = nowMs + kOutageHoldMs;
    return fallen;
}

} // namespace qd::health
