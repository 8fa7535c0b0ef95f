// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/network/overlay/driver/host.h"
#include "agent/network/overlay/driver/kernel_monitor.h"
#include "agent/network/overlay/guard.h"
#include "agent/network/overlay/lease_keeper.h"
#include "agent/network/overlay/unit_link.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/network.h"
#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/model/overlay.h"

namespace qd::network {

/// Runs this node's part of the overlay. Every change of the store, the kernel or the options
/// schedules a pass, which derives the desired state and applies the difference.
class Overlay : public QObject {
public:
    struct Setup {
        store::StoreClient &store;
        const control::Membership &membership;
        const Clock &clock;
        control::EventSink &events;
        QString machineId;
        QString engineSocket;
        control::WorkloadSettings settings;
        NodeStatus &status;
        FirewallKeeper &firewall;
        Guard &guard;
        /// Whether the cluster's settings require a pod network.
        std::function<bool()> isRequired;
        QList<quint16> directPorts; ///< see NodeTraffic
    };
    using Publish = std::function<void(const OverlayNode &)>;
    struct ProbeTarget {
        Ipv4 address = 0;
        QString timeoutAdvice;
    };

    /// `units` must outlive it. `publish` receives every new state.
    Overlay(Setup setup, const UnitLink &units, Publish publish);
    ~Overlay() override;

    /// Reads flannel's options again and checks everything.
    void reload();
    /// For a node that has left the cluster, just before the agent exits. Blocks.
    void removeNow();

    const QString &prefix() const { return m_options.prefix; }
    Result<Ipv4> probeSource() const;
    /// The machine IDs of the nodes that have had a subnet.
    QStringList recordedNodes() const
    {
        return m_registry ? m_registry->records().keys() : QStringList();
    }
    Result<ProbeTarget> probeTarget(const QString &nodeId) const;
    Task<> checkSwitch(api::NetworkSwitchCheck check);

private:
    /// What one pass found.
    struct Findings {
        QStringList errors;
        QString waitingFor;
        QStringList warnings;
        QStringList notes; ///< not recorded as events, because every change causes some
    };

    void schedule(int delayMs = 0);
    void noteKernelChange();
    void runPass();
    Task<> pass();
    Task<> applyAssignment(Plan plan);
    Task<> removeNetwork();
    Task<> updateDocker();
    void applyOptions();
    Result<void> readOptions();
    Task<> loadPublicKey();
    LeaseHolder holderFor(const NetworkConfig &config, const Uplink &uplink) const;
    void followStore(const Uplink &uplink);
    void adopt(const QByteArray &configText, const NetworkConfig &config, const Subnet &subnet);
    void selectPeers(Assignment &assignment, Ipv4 publicIp);
    void noteReport(const HostReport &report);
    void setPending(bool isPending);
    bool isNeeded() const;
    void publishState();
    void record(ClusterEvent::Severity severity, const char *kind, const QString &message);

    Setup m_setup;
    const UnitLink &m_units;
    Publish m_publish;
    HostPaths m_paths;
    FlannelOptions m_options;
    bool m_hasOptions = false;
    QString m_optionsError;

    std::optional<Assignment> m_assignment; ///< the desired one
    std::optional<Subnet> m_previousSubnet;
    std::optional<Plan> m_applied; ///< set if the last attempt to apply it succeeded
    QMap<Subnet, QString> m_peerErrors;
    QString m_standbyError;
    QByteArray m_publicKey; ///< empty until WireGuard is configured
    std::optional<qint64> m_configMissingSinceMs;
    qint64 m_dockerSettledMs = 0;
    QByteArray m_firewallRules; ///< those that the keeper has installed; empty: unknown
    bool m_isPending = false;
    bool m_isResuming = false; ///< before the first pass, on an earlier agent's network
    bool m_needsReload = false;
    bool m_needsDockerRestart = false;
    bool m_needsAnotherPass = false;
    Findings m_findings;
    OverlayNode m_published;
    QStringList m_reportedProblems;

    Host m_host;
    std::unique_ptr<KernelMonitor> m_monitor;
    std::unique_ptr<Registry> m_registry;
    std::unique_ptr<LeaseKeeper> m_keeper;
    SingleShotTimer m_timer{[this] { runPass(); }};
    TaskHandle m_pass;
    TaskHandle m_connecting;
};

} // namespace qd::network
