// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/dispatcher.h"

namespace qd::alerts {

/// On the leader: follows the cluster's health, and sends its alerts and the reported ones.
/// It continues from what the previous leader has stored.
class Evaluator {
public:
    /// Adds the reported alerts to those of health, and applies the silences.
    using Complete = std::function<Alerts(const Alerts &health)>;

    /// `records` must outlive it.
    Evaluator(operations::Runtime &runtime, const Catalog &records, Complete complete);

    /// Null unless this node leads, and has read the stored state.
    Dispatcher *dispatcher() const { return m_dispatcher.get(); }
    QList<HealthProblem> problems() const;

private:
    void step(operations::Step &step);
    void endTerm();
    void flush(operations::Step &step);
    Task<> load();
    Task<> followHealth();
    Task<> saveHealth(Alerts alerts);

    const control::FeatureContext &m_agent;
    const Catalog &m_records;
    Complete m_complete;
    std::unique_ptr<Dispatcher> m_dispatcher;
    std::optional<Alerts> m_health; ///< none before a term's first evaluation
    std::optional<Alerts> m_saved;  ///< none while the outcome of a write is unknown
    qint64 m_savedMs = 0;
    std::vector<std::unique_ptr<Dispatcher>>
        m_former; ///< of earlier terms, with unsaved deliveries
    operations::Controller m_flusher;
    operations::Controller m_controller;
};

} // namespace qd::alerts
