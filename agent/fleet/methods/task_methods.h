// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/service.h"
#include "shared/rpc/methods.h"

namespace qd::fleet {

/// What an operator asks of the machines that run units: node.cordon, node.uncordon, node.drain,
/// fleet.plan, fleet.rebalance, fleet.cancel, and the live collection `fleetTasks`.
class TaskMethods : public QObject {
    Q_OBJECT
public:
    /// `service` must outlive it.
    explicit TaskMethods(Service &service, QObject *parent = nullptr);

    void addTo(rpc::Methods &methods);
    rpc::Collection<FleetTask> &tasks() { return m_tasks; }

private:
    void changed();
    void drain(const rpc::CallPtr &call);
    void rebalance(const rpc::CallPtr &call);
    void setRebalancePolicy(const rpc::CallPtr &call);
    void rollout(const rpc::CallPtr &call);
    void rolloutOfCopies(const rpc::CallPtr &call, FleetTask task);
    /// What a global unit is to get, which comes with the call; answers it when that cannot be.
    std::optional<QString> newTextOf(const rpc::CallPtr &call, const QString &unit) const;
    void plan(const rpc::CallPtr &call) const;
    /// The machine that the call names; answers it when there is none.
    std::optional<QString> machineOf(const rpc::CallPtr &call) const;

    Service &m_service;
    rpc::Collection<FleetTask> m_tasks;
};

} // namespace qd::fleet
