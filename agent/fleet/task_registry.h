// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/store_mirror.h"
#include "shared/base/clock.h"

namespace qd::fleet {

/// The tasks that the store keeps: where an operator's word about a machine becomes a key. Changed
/// by compare-and-swap, for the engine writes there, too. `done` comes when this node's mirror
/// shows the outcome.
class TaskRegistry : public QObject {
    Q_OBJECT
public:
    TaskRegistry(
        store::StoreClient &store, StoreMirror &mirror, const Clock &clock,
        QObject *parent = nullptr);
    using Done = std::function<void(const Result<FleetTask> &)>;

    /// One that stands already stays as it is.
    void cordon(const QString &machineId, Done done);
    /// From now on the engine minds it; whatever has stood there is over. `deadlineS`: from now, 0:
    /// none.
    void begin(FleetTask task, qint64 deadlineS, Done done);
    /// Of a machine: it takes units again. A global unit's rollout goes back, step by step. Also
    /// when there is nothing to cancel.
    void cancel(const QString &id, Done done);

    /// Lets a rollout continue beyond its canaries. Fails unless they are healthy.
    void promote(const QString &id, const Done &done);
    /// Returns the updated units of a rollout to their previous version, in batches.
    void rollBack(const QString &id, const Done &done);

    /// Drains the machine for a reboot. An operator's cordon or running drain is kept.
    void drainForReboot(const QString &machineId, qint64 deadlineS, const Done &done);
    /// Uncordons the machine, unless an operator has cordoned or drained it before or since.
    void uncordonAfterReboot(const QString &machineId, bool hasRebooted, const Done &done);

    /// When the engine begins a rebalance by itself.
    void setRebalancePolicy(
        const RebalancePolicy &policy, std::function<void(const Result<void> &)> done);

private:
    /// What the task is to be, by what it is; nothing stands there at first.
    using Edit = std::function<FleetTask(const std::optional<FleetTask> &now)>;
    void change(const QString &id, const Edit &edit, const Done &done, int triesLeft);
    void write(
        const FleetTask &task, quint64 index, const Done &done, const std::function<void()> &again);
    void settle(const FleetTask &task, quint64 index, const Done &done);
    QDateTime now() const;

    store::StoreClient &m_store;
    StoreMirror &m_mirror;
    const Clock &m_clock;
};

/// Writes the task. One that no machine is held by any more is forgotten after an hour.
store::WriteRequest taskRequest(const Keys &keys, const FleetTask &task);

} // namespace qd::fleet
