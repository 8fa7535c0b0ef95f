// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/service.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/fleet.h"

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
    void drain(const rpc::CallOf<api::kNodeDrain> &call);
    void rebalance(const rpc::CallOf<api::kFleetRebalance> &call);
    void setRebalancePolicy(const rpc::CallOf<api::kFleetRebalance> &call);
    template <class Call>
    void rollout(const Call &call);
    template <class Call>
    void rolloutOfCopies(const Call &call, FleetTask task);
    /// What a global unit is to get, which comes with the call; answers it when that cannot be.
    template <class Call>
    std::optional<QString> newTextOf(const Call &call, const QString &unit) const;
    void plan(const rpc::CallOf<api::kFleetPlan> &call) const;
    /// The machine that the call names; answers it when there is none.
    template <class Call>
    std::optional<QString> machineOf(const Call &call) const;
    /// Fails the call if the unit that it names has no task.
    template <class Call>
    bool hasTask(const Call &call) const;

    Service &m_service;
    rpc::Collection<FleetTask> m_tasks;
};

} // namespace qd::fleet
