// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/engine/node_plan.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/kube/scheduling/engine/volume_needs.h"
#include "shared/formats/kube/empty_dirs.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/model/pod_move.h"

#include <algorithm>

namespace qd::kube::nodes {
namespace {

using scheduling::Taint;

constexpr qint64 kMaxTolerationSeconds = qint64(1) << 32;

/// Empty if the pod has no controller.
QString controllerKind(const Object &pod)
{
    for (const QJsonObject &owner : objectsAt(pod.json, "metadata.ownerReferences")) {
        if (boolAt(owner, "controller"))
            return stringAt(owner, "kind");
    }
    return {};
}

/// Empty: the pod tolerates the taint for ever.
std::optional<qint64> toleranceMs(const Object &pod, const Taint &taint)
{
    bool tolerated = false;
    std::optional<qint64> shortest;
    for (const scheduling::Toleration &toleration :
         scheduling::tolerationsOf(objectAt(pod.json, "spec"))) {
        if (!toleration.tolerates(taint))
            continue;
        tolerated = true;
        if (toleration.seconds) {
            const qint64 ms =
                1000 * std::clamp<qint64>(*toleration.seconds, 0, kMaxTolerationSeconds);
            shortest = std::min(ms, shortest.value_or(ms));
        }
    }
    if (tolerated)
        return shortest;
    if (taint.key == scheduling::kUnreachableTaint) {
        const QString kind = controllerKind(pod);
        return kind.isEmpty() || kind == u"Job" || kind == u"StatefulSet" ? kUnreplicatedToleranceMs
                                                                          : kUnreachableToleranceMs;
    }
    return taint.key == scheduling::kNotReadyTaint ? kNotReadyToleranceMs : 0;
}

QString podPath(const Object &pod)
{
    return pod.key.ns + u'/' + pod.key.name;
}

bool hasVolumeOfType(const Object &pod, QStringView type)
{
    for (const QJsonObject &volume : objectsAt(pod.json, "spec.volumes")) {
        if (volume.contains(type))
            return true;
    }
    return false;
}

bool hasVolumeOn(const State &state, const Object &pod, const Object &node)
{
    return std::ranges::any_of(kinds::claimsOf(pod.json), [&](const Key &key) {
        const ObjectPtr claim = state.find(key);
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        const auto reach = volume ? scheduling::reachOf(*volume) : scheduling::NodeConstraints();
        const auto isAlternative = [&](const auto &other) {
            return other.first != node.key &&
                   reach.selects(scheduling::NodeTraits::of(other.second->json));
        };
        if (volume && (kinds::isEphemeralClaim(*claim) ||
                       std::ranges::any_of(state.all(Kind::Node), isAlternative)))
            return false;
        return reach.requiredTerms && reach.selects(scheduling::NodeTraits::of(node.json));
    });
}

bool hasCsiVolume(const State &state, const Object &pod)
{
    return std::ranges::any_of(kinds::claimsOf(pod.json), [&state](const Key &key) {
        const ObjectPtr claim = state.find(key);
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        return volume && kinds::CsiVolumeId::of(*volume);
    });
}

bool staysOnNode(const ObjectPtr &pod)
{
    return controllerKind(*pod) == u"DaemonSet" || isStaticPodUid(pod->uid);
}

bool usesAnyVolume(const Object &pod, const std::vector<ObjectPtr> &volumes)
{
    const QList<Key> claims = kinds::claimsOf(pod.json);
    return std::ranges::any_of(volumes, [&claims](const ObjectPtr &volume) {
        return claims.contains(kinds::claimKeyOf(*volume));
    });
}

class NodePlanner {
public:
    NodePlanner(const State &state, const NodeInput &input, FirstSeen &firstSeen)
        : m_state(state)
        , m_input(input)
        , m_seenBefore(std::exchange(firstSeen, {}))
        , m_seen(firstSeen)
    {
    }

    NodePlan run()
    {
        const ObjectPtr node = m_state.find({Kind::Node, {}, m_input.name});
        const std::optional<Member> &member = m_input.member;
        if (!node) {
            m_plan.watchesPods = !pods().empty();
            if (m_plan.watchesPods && isDue(QStringLiteral("missing"), kMissingNodeToleranceMs))
                deleteAllPods();
        } else if (member && member->presence == Member::Presence::Removed) {
            deleteAllPods();
            m_plan.removeNode = !node->deleting;
        } else {
            if (member)
                followMember(*node, *member);
            enforceTaints(*node);
        }
        return m_plan;
    }

private:
    std::vector<ObjectPtr> pods() const { return m_state.podsOnNode(m_input.name); }

    bool isDue(const QString &cause, qint64 afterMs)
    {
        const qint64 since = m_seenBefore.value(cause, m_input.monotonicMs);
        m_seen.insert(cause, since);
        if (m_input.monotonicMs >= since + afterMs)
            return true;
        m_plan.wakeAtMs = std::min(since + afterMs, m_plan.wakeAtMs.value_or(since + afterMs));
        return false;
    }

    void deleteAllPods()
    {
        for (const ObjectPtr &pod : pods()) {
            // With a grace period of 0, only finalizers keep the pod.
            if (integerAt(pod->json, "metadata.deletionGracePeriodSeconds", -1) != 0)
                m_plan.evictions.push_back(
                    {pod, true, QStringLiteral("NodeDeleted"),
                     QStringLiteral("Node %1 no longer exists").arg(m_input.name)});
        }
    }

    void followMember(const Object &node, const Member &member)
    {
        const bool unschedulable = boolAt(node.json, "spec.unschedulable");
        const bool changedByApi = unschedulable != agreedCordon(node.json);
        const bool cordoned = changedByApi ? unschedulable : member.cordoned;
        if (cordoned != member.cordoned)
            m_plan.cordonInFleet = cordoned;

        const bool isLost = member.presence == Member::Presence::Lost;
        const Mutation edit = [=, now = m_input.wallMs](QJsonObject &current) {
            if (cordoned != unschedulable)
                setUnschedulable(current, cordoned);
            setAgreedCordon(current, cordoned);
            applyLifecycle(current, isLost, now);
            return Result<void>();
        };
        if (QJsonObject edited = node.json; edit(edited) && edited != node.json)
            m_plan.editNode = edit;

        if (isLost || member.isSilent) {
            m_plan.watchesPods = true;
            for (const ObjectPtr &pod : pods()) {
                if (isPodReady(pod->json))
                    m_plan.notReady.push_back(pod);
            }
        }
        if (member.drainAtOnce > 0 && cordoned) {
            m_plan.watchesPods = true;
            for (const DrainStep &step : planDrain(
                     m_state, node, member.drainAtOnce, member.isDrainForced,
                     member.drainMovesVolumes)) {
                if (step.evictsNow)
                    m_plan.evictions.push_back(
                        {step.pod, false, QStringLiteral("Evicted"),
                         QStringLiteral("Node %1 is being drained").arg(m_input.name), true});
            }
        }
    }

    /// The taint of a member that has returned is about to be removed.
    bool isEnforced(const Taint &taint) const
    {
        if (taint.key != scheduling::kUnreachableTaint || !m_input.member)
            return taint.effect == scheduling::kNoExecute;
        return taint.effect == scheduling::kNoExecute && !m_input.holdsEvictions &&
               m_input.member->presence == Member::Presence::Lost;
    }

    void enforceTaints(const Object &node)
    {
        for (const Taint &taint : scheduling::NodeTraits::of(node.json).taints) {
            if (!isEnforced(taint))
                continue;
            m_plan.watchesPods = true;
            for (const ObjectPtr &pod : pods()) {
                if (pod->deleting || isPodTerminal(pod->json))
                    continue;
                const auto tolerance = toleranceMs(*pod, taint);
                if (tolerance && isDue(taint.key + u' ' + pod->uid, *tolerance))
                    m_plan.evictions.push_back(
                        {pod, false, QStringLiteral("TaintManagerEviction"),
                         QStringLiteral("Marking for deletion Pod %1: node %2 has the taint %3")
                             .arg(podPath(*pod), m_input.name, taint.key)});
            }
        }
    }

    const State &m_state;
    const NodeInput &m_input;
    FirstSeen m_seenBefore;
    FirstSeen &m_seen;
    NodePlan m_plan;
};

} // namespace

NodePlan planNode(const State &state, const NodeInput &input, FirstSeen &firstSeen)
{
    return NodePlanner(state, input, firstSeen).run();
}

void markPodNotReady(QJsonObject &pod, qint64 nowMs)
{
    QJsonObject condition{
        {"type", "Ready"},
        {"status", "False"},
        {"reason", "NodeNotReady"},
        {"message", "The pod's node is unreachable"},
        {"lastProbeTime", QJsonValue()}};
    setAt(
        condition, "observedGeneration",
        valueAt(findCondition(pod, "Ready"), "observedGeneration"));
    setCondition(pod, condition, nowMs);
}

int unavailablePods(const State &state, const QString &controllerUid, const Object &drained)
{
    int terminating = 0;
    int unready = 0;
    for (const ObjectPtr &pod : state.dependentsOf(controllerUid)) {
        if (pod->key.kind != Kind::Pod || isPodTerminal(pod->json) ||
            (pod->nodeName.isEmpty() && hasVolumeOn(state, *pod, drained)))
            continue;
        if (!pod->deleting)
            unready += int(!isPodReady(pod->json));
        else if (const ObjectPtr node = state.find({Kind::Node, {}, pod->nodeName}))
            terminating += int(!isUnreachable(node->json));
    }
    return std::max(terminating, unready);
}

QString deletedClaimReason(const State &state, const Object &pod)
{
    for (const Key &key : kinds::claimsOf(pod.json)) {
        if (const ObjectPtr claim = state.find(key); claim && claim->deleting)
            return kDeletedClaimReason + "; to keep the volume, run qdctl trash restore " + key.ns +
                   u'/' + key.name;
    }
    return {};
}

std::vector<ObjectPtr> volumesToDrain(const State &state, const QString &nodeName, bool copies)
{
    std::vector<ObjectPtr> volumes;
    if (state.all(Kind::Node).size() < 2)
        return volumes;
    for (const auto &entry : state.all(kinds::kVolume)) {
        const Object &volume = *entry.second;
        if (kinds::managingNodeOf(volume) != nodeName || kinds::isReclaimable(volume))
            continue;
        const auto isImage = [](const ObjectPtr &each) { return kinds::isReplicated(*each); };
        if (!copies && !(isImage(entry.second) &&
                         std::ranges::all_of(kinds::siblingsOf(state, volume), isImage)))
            continue;
        const ObjectPtr claim = state.find(kinds::claimKeyOf(volume));
        // It goes to the trash when its pod ends.
        if (claim && (claim->deleting || kinds::isEphemeralClaim(*claim)))
            continue;
        const bool isPinned = claim && annotationOf(claim->json, "quarterdeck/pinned") == u"true";
        if (!isPinned && std::ranges::none_of(kinds::podsOfVolume(state, volume), staysOnNode))
            volumes.push_back(entry.second);
    }
    return volumes;
}

std::vector<DrainStep>
planDrain(const State &state, const Object &node, int atOnce, bool isForced, bool movesVolumes)
{
    const auto leaving = volumesToDrain(state, node.key.name, movesVolumes);
    const bool canConfirm = !isUnreachable(node.json);
    QHash<QString, int> unavailable; // by the controller's UID
    std::vector<DrainStep> steps;
    for (const ObjectPtr &pod : state.podsOnNode(node.key.name)) {
        if (isPodTerminal(pod->json) || staysOnNode(pod) || (pod->deleting && !canConfirm))
            continue;
        DrainStep step{pod, UnitMove{.unit = kPodMovePrefix + podPath(*pod)}, !pod->deleting};
        const QString &controller = pod->controllerUid;
        const bool followsVolume = usesAnyVolume(*pod, leaving);
        const QString deletedClaim = deletedClaimReason(state, *pod);
        if (controller.isEmpty())
            step.move.reason = QStringLiteral("it has no controller and will not be replaced");
        else if (!deletedClaim.isEmpty())
            step.move.reason =
                kDeletedClaimReason + (hasCsiVolume(state, *pod)
                                           ? ", so its CSI driver may delete the data"
                                           : ", so its volume goes to the trash");
        else if (hasVolumeOfType(*pod, u"ephemeral"))
            step.move.reason = QStringLiteral("its ephemeral volumes are deleted");
        else if (followsVolume)
            step.move.reason = QStringLiteral("it moves with its volume");
        else if (hasVolumeOn(state, *pod, node))
            step.move.reason = QStringLiteral("its volume stays, so it waits for this node");
        if (pod->deleting) {
            step.move.state = UnitMove::State::Moving;
        } else if (!deletedClaim.isEmpty() && !isForced) {
            step.move.state = UnitMove::State::Blocked;
            step.move.reason = deletedClaim + ", or else force the drain";
            step.evictsNow = false;
        } else if (controller.isEmpty() && !isForced) {
            step.move.state = UnitMove::State::Blocked;
            step.move.reason =
                QStringLiteral("it has no controller; only a forced drain deletes it");
            step.evictsNow = false;
        } else if (const QString obstacle = kinds::evictionObstacle(state, *pod);
                   !obstacle.isEmpty()) {
            step.move.reason = kSpentBudgetReason + ": " + obstacle;
            step.evictsNow = false;
        } else if (followsVolume) {
            step.evictsNow = false;
        } else if (!controller.isEmpty() && isPodReady(pod->json)) {
            if (!unavailable.contains(controller))
                unavailable.insert(controller, unavailablePods(state, controller, node));
            step.evictsNow = unavailable[controller]++ < atOnce;
            if (!step.evictsNow)
                step.move.reason =
                    QStringLiteral("waits until its workload's other pods are ready");
        }
        if (step.move.state == UnitMove::State::Waiting &&
            !step.move.reason.startsWith(kBudgetReason) && !kinds::budgetsOf(state, *pod).empty())
            step.move.reason =
                kBudgetReason + (step.move.reason.isEmpty() ? "" : ": ") + step.move.reason;
        if (const QStringList names = trashedEmptyDirsOf(pod->json);
            !names.isEmpty() && step.move.state != UnitMove::State::Blocked)
            step.move.reason += (step.move.reason.isEmpty() ? "" : "; ") + kStartsEmptyReason +
                                "its emptyDir " + names.join(", ") + ", which go to the trash";
        steps.push_back(step);
    }
    return steps;
}

/// A new leader of the store gives every presence key its whole TTL. A long TTL needs no wait: it
/// outlasts the hold, unless fleet removes the key of a silent voter, which takes a few seconds.
Recovery::Recovery(qint64 presenceTtlMs)
    : m_trustsPresenceMs(
          presenceTtlMs < kMaxHoldMs
              ? std::clamp(presenceTtlMs + kExpiryDelayMs, kSettleMs, kMaxHoldMs)
              : kSettleMs)
{
}

void Recovery::noteRestart(qint64 nowMs)
{
    m_progressMs = m_recoveredMs = nowMs;
}

void Recovery::noteProgress(qint64 nowMs, bool allPresent)
{
    if (m_progressMs && nowMs - *m_progressMs > kOutageMs)
        m_recoveredMs = nowMs;
    m_progressMs = nowMs;
    if (m_recoveredMs && nowMs - *m_recoveredMs >= (allPresent ? m_trustsPresenceMs : kMaxHoldMs))
        m_recoveredMs.reset();
}

bool Recovery::isSettling(qint64 nowMs) const
{
    return (m_progressMs && nowMs - *m_progressMs > kOutageMs) ||
           (m_recoveredMs && nowMs - *m_recoveredMs < kSettleMs);
}

bool Recovery::holdsEvictions(qint64 nowMs) const
{
    return m_recoveredMs || isSettling(nowMs);
}

} // namespace qd::kube::nodes
