// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/firewall/nftables.h"
#include "agent/network/overlay/engine/guard_rules.h"
#include "agent/network/overlay/firewall_keeper.h"
#include "agent/store/client/mirror.h"

namespace qd::network {

/// Keeps the table of guard_rules.h in place once the node has an overlay, Services or the native
/// runtime's bridge. Its failures are reported as the firewall's, and iptables then stands in.
class Guard : public QObject {
    Q_OBJECT
public:
    /// `store` and `firewall` must outlive it.
    Guard(store::StoreClient &store, FirewallKeeper &firewall, const QString &stateDirectory);

    /// For a node that can run containers.
    void watchBridge();
    /// Ends after an attempt to install the rules.
    Task<> setOverlay(
        const std::optional<Assignment> &assignment, int uplink, const NodeTraffic &traffic = {});
    /// For a node that has left the cluster, just before the agent exits. Blocks.
    void removeNow();

Q_SIGNALS:
    void attempted();

private:
    Task<> followAllowed();
    void setAllowed(const QByteArray &text);
    void update();
    Task<> install();
    Task<> setFallback(bool isNeeded);

    store::StoreClient &m_store;
    FirewallKeeper &m_firewall;
    QString m_allowedPath; ///< a copy of the key, for a boot without a quorum
    GuardInputs m_inputs;
    QByteArray m_overlayScript; ///< empty: not known yet
    bool m_hasStarted = false;
    bool m_mayHaveFallback = true; ///< an earlier agent may have left it
    quint64 m_desiredVersion = 0;
    quint64 m_attemptedVersion = 0;
    QDeadlineTimer m_nextRepair{0};
    std::unique_ptr<KernelMonitor> m_monitor;
    Nftables m_nftables;
    store::Mirror m_mirror;
    SingleShotTimer m_timer{[this] { update(); }};
    TaskHandle m_installing;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::network
