// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/pod_firewall.h"
#include "agent/kube/policy/sources.h"
#include "agent/network/firewall/nftables.h"
#include "agent/network/overlay/firewall_keeper.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/model/policy_endpoint.h"

#include <QThreadPool>

namespace qd::policy {

/// Keeps this node's nftables table and Calico routes equal to the model.
class Enforcer : public QObject, public kube::PodFirewall {
    Q_OBJECT
public:
    using Publish = std::function<void(const QList<PolicyEndpoint> &)>;

    Enforcer(
        const control::FeatureContext &agent, Sources &sources, network::FirewallKeeper &firewall,
        network::NodeStatus &status, QString nodeName, Publish publish);

    void attach(const QJsonObject &pod, const QString &address, const QString &netns) override;
    Task<> admit(QString uid) override;
    void detach(const QString &uid) override;
    std::pair<QString, QString> podAt(quint32 address) const override;
    QString networkAt(quint32 address) const override;
    bool isSealed(quint32 address) const override { return m_sealed.contains(address); }

    /// Ends after a pass that includes this change of Calico's keys, with that pass's outcome.
    Task<> settle(quint64 calicoIndex);
    Inputs inputs() const { return m_sources.inputs(m_localPods); }
    QList<Ipv4> nodeAddresses() const;
    QThreadPool &worker() { return m_worker; }

Q_SIGNALS:
    void progressed();

private:
    void schedule();
    bool hasPolicy() const;
    Task<> run();
    Task<> findPorts();
    Task<> install(Model model, bool isCalicoHost);
    Task<> route(bool isCalicoHost);
    void publish(const Model &model, const Result<void> &routed);
    void report(ClusterEvent::Severity severity, const char *kind, const QString &message);

    Sources &m_sources;
    network::FirewallKeeper &m_firewall;
    network::NodeStatus &m_status;
    control::EventSink &m_events;
    const control::Membership &m_membership;
    const QString m_nodeName;
    const QString m_markerPath; ///< exists while the node has policy, also across reboots
    const bool m_isAvailable;
    Publish m_publish;
    QMap<QString, Pod> m_localPods; ///< those with a sandbox, by UID
    QList<Ipv4> m_filtered;         ///< the addresses that the last pass had to filter
    QList<Ipv4> m_sealed;           ///< those of them with Endpoint::isSealed
    QStringList m_reported;         ///< the problems of the last pass
    QByteArray m_installed;         ///< the script of the kernel's table; empty: unknown
    std::optional<bool> m_forwards; ///< for Calico's interfaces
    bool m_isMarked;
    bool m_mayHaveBridgeTable = m_isMarked;
    bool m_filtersBridge = false;
    quint64 m_requested = 0; ///< counts the changes
    quint64 m_completed = 0; ///< the count at the start of the last finished pass
    quint64 m_awaited = 0;   ///< the count that settle() last needed
    Result<void> m_outcome;  ///< of installing the rules in that pass
    network::Nftables m_nftables;
    std::unique_ptr<network::KernelMonitor> m_monitor; ///< on a Calico host
    SingleShotTimer m_timer{[this] {
        if (!m_running.isRunning())
            m_running = run().spawn(this, ignore);
    }};
    SingleShotTimer m_retryTimer{[this] { schedule(); }};
    QThreadPool m_worker;
    TaskHandle m_running;
};

} // namespace qd::policy
