// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/fleet/silent_workers.h"
#include "agent/node/health/engine/liveness.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/health.h"

#include <QDeadlineTimer>

namespace qd::health {

/// On a voter: receives the heartbeats of the workers that are connected to it, keeps their latest
/// checks, and marks a worker as silent if it does not respond to a direct call either.
class WorkerWatch : public QObject {
public:
    /// How long a suspect has to respond.
    static constexpr int kConfirmMs = 1'250;

    explicit WorkerWatch(const control::FeatureContext &agent);

    /// Also has the workers run their checks for the next `keepMs`.
    api::NodeHealth collect(int keepMs);
    QStringList silentWorkers() const { return m_silent.machineIds(); }

private:
    void hear(const rpc::CallOf<api::kWorkerHeartbeat> &call);
    void tick();
    Task<> confirm(QString worker);
    Task<bool> responds(QString worker);

    const control::FeatureContext &m_agent;
    fleet::SilentWorkers m_silent;
    Liveness m_liveness;
    QHash<QString, std::optional<api::NodeHealth>> m_reports; ///< of the workers that are heard
    QDeadlineTimer m_wanted;
    QTimer m_timer;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::health
