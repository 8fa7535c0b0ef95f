// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/alerts/dispatcher.h"
#include "shared/protocol/model/quorum_status.h"

namespace qd::alerts {

/// On every voter: reports the loss of quorum, which no leader can, and later its end. Of the
/// voters that reach each other, the one with the lowest machine ID reports. It keeps what it has
/// sent in a local file, because the store accepts no writes.
class QuorumReporter {
public:
    /// Longer than an election or the restart of an agent.
    static constexpr qint64 kGraceMs = 10'000;

    /// `records` must outlive it.
    explicit QuorumReporter(const Catalog &records);

    /// Call it in each step, and wake the controller every second.
    void update(operations::Step &step, const QuorumStatus &status);
    /// The alert, once this node has had no quorum for the grace period.
    const Alerts &alerts() const { return m_alerts; }
    /// Null unless this node reports a loss or its end.
    Dispatcher *dispatcher() const { return m_dispatcher.get(); }

private:
    Task<> elect();
    void startReporting(const Dispatcher::Deliveries &known);
    Task<> saveDeliveries();

    const control::FeatureContext &m_agent;
    const Catalog &m_records;
    QString m_path;
    std::optional<qint64> m_lostMs;
    qint64 m_takeoverMs = 0; ///< until then, a reporter that is silent may only be restarting
    Alerts m_alerts;
    std::unique_ptr<Dispatcher> m_dispatcher;
};

} // namespace qd::alerts
