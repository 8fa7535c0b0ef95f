// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/local_rows.h"
#include "agent/host/systemd/client.h"
#include "agent/node/health/setup.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/model/mesh_link.h"
#include "shared/protocol/model/overlay.h"

namespace qd::health {

/// Repeats the checks that only a node itself can make, for as long as this object exists.
class NodeChecks : public QObject {
public:
    static constexpr qsizetype kMaxListedUnits = 20;

    /// `onComplete` is called once, when every check has run.
    NodeChecks(const Setup &setup, std::function<void()> onComplete);

    /// Empty until every check has run.
    std::optional<api::NodeHealth> report() const;

private:
    struct Check {
        const char *name;
        std::function<Task<Problems>()> run;
        int pauseMs;
        std::optional<Problems> problems = {};
        qint64 finishedMs = 0;
    };

    Task<> repeat(Check &check);
    Task<Problems> checkUsage();
    Task<Problems> checkUpdate();
    Task<Problems> checkUnits();
    Task<QString> whyFailed(QString path);
    Task<Problems> checkLimits();
    Task<Problems> checkVersions();
    Task<Problems> checkNetworkStatus();
    Task<Problems> checkOverlay();
    Task<Problems> probeOverlay(OverlayNode overlay);
    Task<Problems> checkDns();
    QMap<QString, QString> podNetworks() const;

    const Setup &m_setup;
    std::function<void()> m_onComplete;
    Subject m_self;
    QDateTime m_runningSince;
    control::LocalRows<NodeUsage> m_usage;
    control::LocalRows<NodeUpdate> m_update;
    control::LocalRows<RebootProgress> m_reboot;
    control::LocalRows<OverlayNode> m_overlay;
    control::LocalRows<SubnetLease> m_leases;
    control::LocalRows<MeshLink> m_meshLinks;
    systemd::Client m_engine;
    api::CheckedNode m_network;
    std::vector<Check> m_checks;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::health
