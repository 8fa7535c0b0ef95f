// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/local_rows.h"
#include "agent/operations/alerts/dispatcher.h"

namespace qd::alerts {

/// On the store's leader: follows the cluster's health, and sends its alerts and the reported ones.
/// It continues from what the previous leader has stored.
class Evaluator {
public:
    /// Adds the reported alerts to those of health, and applies the silences.
    using Complete = std::function<Alerts(const Alerts &health)>;

    /// `agent` and `records` must outlive it.
    Evaluator(const control::FeatureContext &agent, const Records &records, Complete complete);

    /// Null until the stored state has been read.
    Dispatcher *dispatcher() const { return m_dispatcher.get(); }
    QList<HealthProblem> problems() const;

private:
    Task<Records> load();
    Task<> run();
    void saveHealth(const Alerts &alerts);

    const control::FeatureContext &m_agent;
    const Records &m_records;
    Complete m_complete;
    control::LocalRows<HealthProblem> m_health;
    std::unique_ptr<Dispatcher> m_dispatcher;
    Alerts m_saved;
    qint64 m_savedMs = 0;
    TaskHandle m_saving;
    QString m_storeError;
    QObject m_tasks; ///< last, so that the tasks are cancelled first
};

} // namespace qd::alerts
