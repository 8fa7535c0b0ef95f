// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/fleet/service.h"
#include "agent/fleet/silent_workers.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "shared/base/single_shot_timer.h"

namespace qd::kube::nodes {

/// What the member's drain still has to remove. Without a running drain, this is a dry run.
fleet::DrainedPods podsToDrain(const State &state, const Object &node, const Member &member);

/// On the leader: carries out planNode() for each node that has changed, and maintains the
/// system namespaces and the API's Service and Endpoints.
class NodeController : public QObject {
public:
    NodeController(const Context &context, Leadership &leadership, fleet::Service &fleet);
    ~NodeController() override;

    /// Withdraws the endpoints of workers as soon as a voter marks them as silent.
    void followSilentWorkers(store::StoreClient &store);
    /// Withdraws those of a removed node at once. Its pods are deleted when its presence expires.
    void followRemovals(const control::Membership &membership);

private:
    void followLeadership();
    void followCache(const Change &change);
    void followFleet();
    void noteNode(const QString &name);
    Member memberOf(const QString &machineId) const;
    fleet::DrainedPods drainedPods(const QString &machineId) const;

    void markDirty(const QString &name);
    void schedule();
    void startPass();
    NodePlan plan(const QString &name);
    Task<> runPass(QSet<QString> names);
    Task<> carryOut(ObjectPtr node, NodePlan plan);
    Task<> editNode(ObjectPtr node, NodePlan plan);
    Task<> markNotReady(ObjectPtr pod);
    Task<> evict(Eviction eviction);
    Task<> writeEndpoints();
    bool areEndpointsCurrent() const;

    struct Watch {
        FirstSeen firstSeen;
        std::optional<qint64> wakeAtMs;
    };

    Context m_context;
    Leadership &m_leadership;
    fleet::Service &m_fleet;
    Recovery m_recovery;
    std::optional<fleet::SilentWorkers> m_silent;
    QHash<QString, QString> m_machineIds; ///< by the names of the members' Nodes

    // The rest is used only on the leader.
    QHash<QString, Member> m_members; ///< by node name, as last planned
    bool m_heldEvictions = false;
    QHash<QString, Watch> m_watched; ///< the nodes whose pods may have to be evicted
    QSet<QString> m_draining;
    QSet<QString> m_dirty;
    bool m_endpointsDirty = false;
    bool m_needsActivation = false; ///< an object that Api::activate() creates may be missing
    qint64 m_retryAtMs = 0;
    QSet<QString> m_removed; ///< machine IDs that still have a Node
    QTimer m_removalTimer;
    SingleShotTimer m_timer{[this] { startPass(); }};
    TaskHandle m_pass;
};

} // namespace qd::kube::nodes
