// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/ingress/engine/table.h"

/// Requests wait for a Service that restarts.
///
/// Each backend of a Service has a backup server, which leads back into HAProxy through its relay
/// socket. A request goes there if no endpoint is left, also after a refused connection, and a Lua
/// action delays it until there is one. Nothing has been sent by then, so any method and any size
/// of body can wait. The agent disables that server once the Service has been down for too long.
namespace qd::ingress {

inline constexpr qint64 kHoldMs = 30'000;
inline constexpr int kMaxHeldRequests = 2'000; ///< of one backend
inline const QString kHoldServer = QStringLiteral("hold");

/// Defines the action lua.hold, which sets txn.released unless the request has waited in vain.
QString holdScript();
/// A whole HTTP response.
QString maintenancePage();

/// Which Services have an endpoint, or had one within kHoldMs.
class Holds {
public:
    /// Call it after each change of its inputs. The first call counts every Service as just lost,
    /// because the agent may have started during a restart, as after a reboot.
    void observe(const Table &table, const kube::State &state, qint64 nowMs);
    /// Returns whether a Service has dropped out.
    bool expire(qint64 nowMs);
    /// How long until the next Service can drop out.
    qint64 remainingMs(qint64 nowMs) const;
    bool includes(const Backend &backend) const;

private:
    /// By Service and port. The value is empty while it has an endpoint.
    QHash<QString, std::optional<qint64>> m_lostAtMs;
    bool m_hasObserved = false;
};

} // namespace qd::ingress
