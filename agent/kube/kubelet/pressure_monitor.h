// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/pressure.h"
#include "agent/kube/kubelet/pod_worker.h"

namespace qd::kube::kubelet {

/// Samples free memory and disk space, keeps the Node's pressure conditions, and evicts one pod at
/// a time. Eviction needs no quorum.
class PressureMonitor {
public:
    /// The node must be able to run containers.
    PressureMonitor(const NodeServices &node, const PodWorkers &workers, const QString &thresholds);

private:
    Task<> watch(PressureSignal *signal);
    void sample(PressureSignal &signal);
    Task<> report();
    Task<> reportKills();
    Task<bool> evictOne(PressureSignal *signal);
    Task<qint64> memoryOf(QString uid);
    Task<qint64> diskSpaceOf(QString uid);

    const NodeServices &m_node;
    const nativeruntime::Layout &m_layout;
    const PodWorkers &m_workers;
    std::array<PressureSignal, 2> m_signals;
    qint64 m_nodeKills = 0;
    QHash<QString, qint64> m_kills; ///< by container ID
    TaskHandle m_reporting;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::kube::kubelet
