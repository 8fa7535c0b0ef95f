// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/local_rows.h"
#include "agent/operations/automations/launcher.h"

namespace qd::automations {

/// Queues the runs that are due, and starts them on this voter. Every voter has one. The leader
/// acts at once and the others after a pause, so that runs start also if the leader cannot.
class Dispatcher {
public:
    Dispatcher(const operations::Context &context, Catalog &catalog);

    /// Ends the current run if `outcome` has its token, and releases its lease.
    Task<> finish(api::AutomationOutcome outcome);

private:
    void dispatch(operations::Step &step);
    void followEvents(operations::Step &step);
    Task<> readEvents();
    /// The next action of an automation, if it needs one.
    std::optional<Task<>> plan(const QString &name, const Record &stored, qint64 wallMs);
    Task<> saveAdvanced(Record record, quint64 index, Notices notices);
    Task<> start(Record record, quint64 index);
    void report(const Notices &notices) const;
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    const operations::Context &m_context;
    Catalog &m_catalog;
    Launcher m_launcher{m_context, m_catalog};
    QMap<QString, qint64> m_dueSinceMs; ///< monotonic; of the automations that need an action
    QDeadlineTimer m_abstention;        ///< after this node has failed to start a unit
    std::optional<control::LocalRows<ClusterEvent>> m_eventRows; ///< while a trigger needs them
    QList<ClusterEvent> m_events;                                ///< oldest first
    operations::Controller m_controller;
    operations::Controller m_eventReader;
};

} // namespace qd::automations
