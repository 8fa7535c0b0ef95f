// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/nodes.h"

#include "agent/kube/nodes/node_controller.h"
#include "agent/kube/nodes/registration.h"
#include "agent/kube/scheduling/engine/fit.h"

namespace qd::kube::nodes {
namespace {

/// The cluster's leader, while it has the lease to schedule with and pods are not held.
class FleetLeadership : public Leadership {
public:
    FleetLeadership(const Context &context, fleet::Service &fleet)
        : m_context(context)
        , m_fleet(fleet)
    {
        connect(&fleet.engine(), &fleet::EngineRunner::planned, this, &FleetLeadership::update);
        connect(
            &fleet.engine(), &fleet::EngineRunner::leaderChanged, this, &FleetLeadership::update);
        connect(&fleet, &fleet::Service::stateChanged, this, &FleetLeadership::update);
        connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
            if (change.kind() == Kind::Namespace)
                QTimer::singleShot(0, this, &FleetLeadership::update);
        });
    }

    bool isLeader() const override { return m_isLeader; }

private:
    void update()
    {
        const bool isActive = m_context.cache.isActive();
        if (isActive)
            m_fleet.engine().enablePods();
        const auto &lease = m_fleet.state().lease();
        const bool leads = isActive && m_fleet.engine().isLeader() && m_fleet.isEngineLeader() &&
                           lease && lease->machineId == m_context.machineId &&
                           m_fleet.podHold().isEmpty();
        if (std::exchange(m_isLeader, leads) != leads)
            Q_EMIT changed();
    }

    Context m_context;
    fleet::Service &m_fleet;
    bool m_isLeader = false;
};

/// A worker has no node controller, but must know before a reboot what a drain would delete.
class WorkerPodSource {
public:
    WorkerPodSource(const Context &context, fleet::Service &fleet)
        : m_fleet(fleet)
    {
        fleet.engine().setPodSource([context](const QString &machineId) {
            for (const auto &entry : context.state().all(Kind::Node)) {
                if (scheduling::machineIdOf(entry.second->json) == machineId)
                    return podsToDrain(context.state(), *entry.second, {});
            }
            return fleet::DrainedPods();
        });
    }
    ~WorkerPodSource() { m_fleet.engine().setPodSource({}); }
    Q_DISABLE_COPY_MOVE(WorkerPodSource)

private:
    fleet::Service &m_fleet;
};

struct NodeComponents : QObject {
    std::optional<WorkerPodSource> workerPods;
    std::optional<Registration> registration;
    std::optional<NodeController> controller;
};

} // namespace

std::unique_ptr<Leadership> startLeadership(const Context &context, fleet::Service &fleet)
{
    return std::make_unique<FleetLeadership>(context, fleet);
}

control::Feature start(
    const Context &context, const control::FeatureContext &agent, Leadership &leadership,
    fleet::Service &fleet, quint16 apiPort, const std::shared_ptr<DeviceSupply> &devices)
{
    auto components = std::make_unique<NodeComponents>();
    components->registration.emplace(context, agent, fleet, apiPort, devices);
    if (agent.isWorker) {
        components->workerPods.emplace(context, fleet);
    } else {
        NodeController &controller = components->controller.emplace(context, leadership, fleet);
        controller.followSilentWorkers(agent.store);
        controller.followRemovals(agent.membership);
    }
    return components;
}

} // namespace qd::kube::nodes
