// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/launcher.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/methods.h"

namespace qd::automations {

/// Queues the runs that are due, and starts them on this voter. Every voter has one. The leader
/// acts at once and the others after a pause, so that runs start also if the leader cannot.
class Dispatcher : public QObject {
public:
    Dispatcher(const operations::Context &context, Ledger &ledger);

    /// Call it after each change of the ledger.
    void wake() { m_timer.start(0); }
    /// Ends the current run if `outcome` has its token, and releases its lease.
    Task<> finish(api::AutomationOutcome outcome);

private:
    struct Progress {
        TaskHandle step;
        qint64 notBeforeMs = 0; ///< monotonic; 0 while there is nothing to do
    };

    void dispatch();
    void followEvents(bool isNeeded);
    void readEvents();
    /// The next step of an automation, if it needs one.
    std::optional<Task<>> plan(const QString &name, const Ledger::Entry &entry);
    Task<> saveAdvanced(Record record, quint64 index, Notices notices);
    Task<> start(Record record, quint64 index);
    void report(const Notices &notices) const;
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    const operations::Context &m_context;
    Ledger &m_ledger;
    Launcher m_launcher{m_context, m_ledger};
    std::map<QString, Progress> m_progress;
    QDeadlineTimer m_abstention; ///< after this node has failed to start a unit

    std::unique_ptr<QObject> m_following; ///< null unless an automation has an event trigger
    rpc::CollectionPtr m_eventRows;
    qint64 m_eventRevision = -1;
    QList<ClusterEvent> m_events; ///< oldest first

    SingleShotTimer m_timer{[this] { dispatch(); }};
    QObject m_tasks;
};

} // namespace qd::automations
