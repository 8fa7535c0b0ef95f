// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/state.h"
#include "shared/protocol/model/fleet_task.h"

/// What the leader does about one node and its pods.
namespace qd::kube::nodes {

/// How long a pod without a toleration of its own stays on a node in each state.
inline constexpr qint64 kUnreachableToleranceMs = 5'000;
/// Replaces the above for a Job's pod or one without a controller, whose eviction loses work, and
/// for a StatefulSet's, which is not replaced until the node returns.
inline constexpr qint64 kUnreplicatedToleranceMs = 300'000;
inline constexpr qint64 kNotReadyToleranceMs = 300'000;
inline constexpr qint64 kMissingNodeToleranceMs = 40'000;

/// Fleet's view of the machine that has registered a Node.
struct Member {
    enum class Presence { Present, Lost, Removed };

    Presence presence = Presence::Present;
    bool cordoned = false;
    int drainAtOnce = 0; ///< 0: no drain is running
    bool isDrainForced = false;
    /// It has stopped responding. Its pods get no traffic, but stay until it is lost.
    bool isSilent = false;
    bool drainMovesVolumes = false;

    bool operator==(const Member &) const = default;
};

struct NodeInput {
    QString name;
    std::optional<Member> member; ///< empty for a Node that a user has created
    bool holdsEvictions = false;  ///< see Recovery
    qint64 wallMs = 0;
    qint64 monotonicMs = 0;
};

/// When this leader first saw each cause for eviction: a pod under a taint, or a missing Node.
using FirstSeen = QMap<QString, qint64>;

struct Eviction {
    ObjectPtr pod;
    bool force = false; ///< no kubelet will confirm the deletion
    QString reason;     ///< of the event
    QString message;
    bool obeysBudgets = false;
};

struct NodePlan {
    std::optional<bool> cordonInFleet; ///< must succeed before `editNode` is applied
    Mutation editNode;
    bool removeNode = false; ///< after the evictions
    std::vector<ObjectPtr> notReady;
    std::vector<Eviction> evictions;
    bool watchesPods = false;       ///< plan again when a pod of this node changes
    std::optional<qint64> wakeAtMs; ///< monotonic

    bool isEmpty() const
    {
        return !editNode && !removeNode && notReady.empty() && evictions.empty();
    }
};

NodePlan planNode(const State &state, const NodeInput &input, FirstSeen &firstSeen);
void markPodNotReady(QJsonObject &pod, qint64 nowMs);

struct DrainStep {
    ObjectPtr pod;
    UnitMove move; ///< without `from`
    bool evictsNow = false;
};
/// The pods that a drain still has to remove. A ready pod waits while `atOnce` pods of its
/// controller are unavailable. A pod without a controller is Blocked unless `isForced`. With
/// `movesVolumes`, a pod whose volume has to leave is left to that volume's move.
std::vector<DrainStep> planDrain(
    const State &state, const Object &node, int atOnce, bool isForced, bool movesVolumes = false);
/// The managed volumes that a drain moves off the node. Without `copies`, as for a reboot, only
/// replicated ones leave.
std::vector<ObjectPtr>
volumesToDrain(const State &state, const QString &nodeName, bool copies = true);
/// Empty unless the end of the pod would complete the deletion of one of its claims.
QString deletedClaimReason(const State &state, const Object &pod);
/// A terminating pod and its unready replacement count as one. Pods on unreachable nodes stay
/// terminating, so they do not count; nor do those that wait for a volume on the drained node.
int unavailablePods(const State &state, const QString &controllerUid, const Object &drained);

/// Detects outages of the store, after which missing presence does not yet mean a lost node.
class Recovery {
public:
    /// Longer than the failover of a leader.
    static constexpr qint64 kOutageMs = 10'000;
    /// Running agents have renewed their presence after this time.
    static constexpr qint64 kSettleMs = 5'000;
    /// How long agents get to return.
    static constexpr qint64 kMaxHoldMs = 30'000;
    /// From the end of a key's TTL until the store has removed it.
    static constexpr qint64 kExpiryDelayMs = 2'000;

    explicit Recovery(qint64 presenceTtlMs);

    /// Counts as an outage, because the other agents may be starting too.
    void noteRestart(qint64 nowMs);
    /// Call it whenever the store has committed a change to fleet's keys.
    void noteProgress(qint64 nowMs, bool allPresent);
    /// No node is marked as lost yet.
    bool isSettling(qint64 nowMs) const;
    bool holdsEvictions(qint64 nowMs) const;

private:
    /// From then on, a presence key shows that its agent has returned.
    qint64 m_trustsPresenceMs;
    std::optional<qint64> m_progressMs;
    std::optional<qint64> m_recoveredMs;
};

} // namespace qd::kube::nodes
