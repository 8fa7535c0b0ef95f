// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/move_plan.h"

#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/nodes/engine/node_plan.h"
#include "agent/operations/volumes/engine/image_size.h"
#include "agent/store/raft/check.h"
#include "shared/formats/kube/pod.h"

namespace qd::volumes {

using namespace kube;
using kinds::VolumePlace;

namespace {

constexpr qint64 kFirstRetryMs = 5'000;
constexpr qint64 kMaxRetryMs = 600'000;
constexpr qsizetype kMaxNoteLength = 400;

VolumePlace placeOf(const ObjectPtr &volume)
{
    return VolumePlace::of(volume->json);
}

QString sourceOf(const Objects &group)
{
    return kinds::managingNodeOf(*group.front());
}

std::optional<QString> requestOf(const Objects &group)
{
    std::optional<QString> request;
    for (const ObjectPtr &volume : group) {
        if (const auto own = placeOf(volume).request; own && request.value_or("").isEmpty())
            request = own;
    }
    return request;
}

/// The pods stop together, so their budgets must allow that. Empty if they do.
QString budgetObstacle(const State &state, const Objects &pods)
{
    QHash<QString, qint64> stopping; // by the budget's UID
    for (const ObjectPtr &pod : pods) {
        if (const QString obstacle = kinds::evictionObstacle(state, *pod); !obstacle.isEmpty())
            return obstacle;
        if (pod->deleting || !isPodReady(pod->json))
            continue;
        for (const ObjectPtr &budget : kinds::budgetsOf(state, *pod)) {
            if (++stopping[budget->uid] > kinds::countBudget(state, *budget).allowed())
                return "The disruption budget " + budget->key.name +
                       " does not let all pods of the volume stop";
        }
    }
    return {};
}

/// A move to another kind of copy on the same node.
bool isConversion(const kinds::VolumeMove &move, const Objects &group)
{
    return move.target.node == sourceOf(group);
}

/// A replicated volume can go only to its current peer. Narrows `target`, which may be empty.
Result<QString> sideOf(const Objects &group, QString target)
{
    for (const ObjectPtr &volume : group) {
        if (!kinds::isReplicated(*volume))
            continue;
        const auto record = placeOf(volume).replication.value_or(kinds::Replication());
        if (!record.isPeerCurrent() || record.isNew() ||
            (!target.isEmpty() && record.peer != target))
            return fail(
                code::conflict,
                "waits for a current copy on " + (target.isEmpty() ? "another node" : target));
        target = record.peer;
    }
    return target;
}

class MovePlanner {
public:
    MovePlanner(const State &state, const MoveInput &input)
        : m_state(state)
        , m_input(input)
    {
        for (const QString &node : input.drains.keys()) {
            for (const ObjectPtr &volume :
                 nodes::volumesToDrain(state, node, input.drains[node].copies))
                m_plan.pending.insert(volume->key.name);
        }
    }

    MovePlan run()
    {
        std::map<QString, std::pair<kinds::VolumeMove, Objects>> moves; // by the new copy's ID
        for (const auto &[key, volume] : m_state.all(kinds::kVolume)) {
            const VolumePlace place = placeOf(volume);
            if (kinds::managingNodeOf(*volume).isEmpty() || place.isNewerFormat)
                continue;
            if (place.request && !kinds::isReclaimable(*volume))
                m_plan.pending.insert(key.name);
            if (place.move) {
                moves[place.move->target.id].first = *place.move;
                moves[place.move->target.id].second.push_back(volume);
                if (place.move->target.node != place.current.node)
                    m_busySources.insert(place.current.node);
                m_isAnyHeld |= place.move->isHeld;
            } else {
                m_resting.push_back(volume);
            }
        }
        m_leaving = m_plan.pending;
        for (const auto &entry : moves)
            advance(entry.second.first, entry.second.second);
        for (const ObjectPtr &volume : Objects(m_resting)) {
            if (isPending(volume) && std::erase(m_resting, volume) > 0)
                begin(takeGroupOf(volume));
        }
        for (const ObjectPtr &volume : Objects(m_resting)) {
            if (needsConversion(*volume) && std::erase(m_resting, volume) > 0)
                begin({volume}, true);
        }
        note(m_resting, {});
        return m_plan;
    }

private:
    bool isPending(const ObjectPtr &volume) const
    {
        return m_plan.pending.contains(volume->key.name);
    }

    /// A move of the same pods goes first.
    bool needsConversion(const Object &volume) const
    {
        const auto isLeaving = [this](const ObjectPtr &each) {
            return m_leaving.contains(each->key.name);
        };
        return kinds::shouldBeReplicated(m_state, volume) != kinds::isReplicated(volume) &&
               !m_leaving.contains(volume.key.name) &&
               std::ranges::none_of(kinds::siblingsOf(m_state, volume), isLeaving);
    }

    void markPending(const Objects &group)
    {
        for (const ObjectPtr &volume : group)
            m_plan.pending.insert(volume->key.name);
    }

    /// Sets the note of each volume, after `edit`.
    void note(
        const Objects &group, const QString &text, bool isBlocked = false,
        const std::function<void(VolumePlace &)> &edit = {})
    {
        for (const ObjectPtr &volume : group) {
            VolumePlace place = placeOf(volume);
            if (edit)
                edit(place);
            place.note = text.left(kMaxNoteLength);
            place.isBlocked = isBlocked;
            QJsonObject json = volume->json;
            place.storeIn(json);
            if (json != volume->json)
                m_plan.writes.append({volume, place});
        }
    }

    void abandon(const Objects &group, const QString &why)
    {
        note(group, why, true, &VolumePlace::abandonMove);
    }

    /// Volumes belong together if a pod has both. Those without pods may get a common one later, so
    /// a drain keeps them together within a namespace.
    Objects takeGroupOf(const ObjectPtr &first)
    {
        Objects group{first};
        const bool isRequested = placeOf(first).request.has_value();
        for (size_t i = 0; i < group.size(); ++i) {
            QList<Key> claims;
            for (const ObjectPtr &pod : kinds::podsOfVolume(m_state, *group[i]))
                claims += kinds::claimsOf(pod->json);
            for (const ObjectPtr &other : Objects(m_resting)) {
                if (kinds::managingNodeOf(*other) != sourceOf(group) ||
                    (!isRequested && !isPending(other)))
                    continue;
                const Key claim = kinds::claimKeyOf(*other);
                const bool areUnused = claims.isEmpty() && !kinds::isReplicated(*first) &&
                                       !kinds::isReplicated(*other) && !isRequested &&
                                       !placeOf(other).request &&
                                       claim.ns == kinds::claimKeyOf(*first).ns &&
                                       kinds::podsOfVolume(m_state, *other).empty();
                if (areUnused || claims.contains(claim)) {
                    group.push_back(other);
                    std::erase(m_resting, other);
                }
            }
        }
        std::ranges::sort(group, {}, [](const ObjectPtr &volume) { return volume->key.name; });
        return group;
    }

    /// Why the volumes cannot leave until something is repaired; empty if they can.
    QString sourceObstacle(const Objects &group) const
    {
        if (!reachableNode(m_state, sourceOf(group)))
            return "its node " + sourceOf(group) + " is unavailable";
        for (const ObjectPtr &pod : podsOf(m_state, group)) {
            if (pod->nodeName.isEmpty() || pod->deleting ||
                m_input.drains.value(sourceOf(group)).isForced)
                continue;
            if (const QString reason = nodes::deletedClaimReason(m_state, *pod); !reason.isEmpty())
                return "pod " + pod->key.name + " cannot stop: " + reason;
            if (pod->controllerUid.isEmpty())
                return "pod " + pod->key.name + " has no controller and would be lost";
        }
        return {};
    }

    /// Whether a drain waits for other pods of the same workloads, as it does without volumes.
    bool awaitsReplicas(const Objects &group, const Object &source) const
    {
        const auto drain = m_input.drains.constFind(source.key.name);
        return drain != m_input.drains.cend() &&
               std::ranges::any_of(podsOf(m_state, group), [&](const ObjectPtr &pod) {
                   return isPodReady(pod->json) && !pod->deleting &&
                          nodes::unavailablePods(m_state, pod->controllerUid, source) >=
                              drain->atOnce;
               });
    }

    /// `only` is empty for any node.
    Result<QString>
    chooseTarget(const Objects &group, const QString &only, const QStringList &avoided = {})
    {
        if (!only.isEmpty() && !reachableNode(m_state, only))
            return fail(code::conflict, "its target " + only + " is unavailable");
        QStringList candidates;
        for (const auto &entry : m_state.all(Kind::Node)) {
            const QString &name = entry.first.name;
            if ((only.isEmpty() || name == only) && name != sourceOf(group) &&
                !avoided.contains(name) && !m_input.drains.contains(name) &&
                reachableNode(m_state, name))
                candidates.append(name);
        }
        if (!m_choice)
            m_choice.emplace(m_state, m_input.addUnits, m_input.policy);
        return m_choice->choose(group, candidates);
    }

    void begin(const Objects &group, bool converts = false)
    {
        markPending(group);
        if (const QString obstacle = sourceObstacle(group); !obstacle.isEmpty())
            return note(group, obstacle, true);
        if (const QString wait = budgetObstacle(m_state, podsOf(m_state, group)); !wait.isEmpty())
            return note(group, wait);
        const auto side =
            converts ? sourceOf(group) : sideOf(group, requestOf(group).value_or(QString()));
        if (!side)
            return note(group, side.error().message);
        // The node must be able to mount an image before the volume is recorded as one.
        const bool isImage = converts && !kinds::isReplicated(*group.front());
        if (isImage) {
            const QString machineId = machineOf(*side);
            m_plan.checks.insert(machineId);
            if (!m_input.checks.contains(machineId))
                return note(group, {});
            if (const QString error = m_input.checks.value(machineId); !error.isEmpty())
                return note(group, *side + ": " + error, true);
        }
        const QString &requested = *side;
        QStringList names;
        QStringList failedNodes;
        for (const ObjectPtr &volume : group) {
            TransferLog::Failure failure = m_input.log.failures.value(volume->key.name);
            if (failure.sourceId != kinds::VolumePlace::of(volume->json).current.id)
                failure = {}; // a restore has replaced what was being copied
            if (m_input.nowMs < failure.retryAtMs &&
                (requested.isEmpty() || failure.nodes.contains(requested)))
                return note(group, failure.message, true);
            names += volume->key.name;
            failedNodes += failure.nodes;
        }
        if (m_hasBegun || m_busySources.contains(sourceOf(group)))
            return note(group, {});
        auto node = converts ? side : chooseTarget(group, requested, failedNodes);
        while (!node && !failedNodes.isEmpty()) {
            failedNodes.removeFirst();
            node = chooseTarget(group, requested, failedNodes);
        }
        if (!node)
            return note(group, node.error().message, true);
        m_hasBegun = true;
        const kinds::VolumeMove move{
            {*node, machineOf(*node), (isImage ? "r" : "") + m_input.newCopyId}, names};
        note(group, {}, false, [&](VolumePlace &place) {
            place.move = move;
            if (isImage)
                place.replication = kinds::Replication{
                    .id = move.target.id, .phase = kinds::Replication::Phase::Creating};
        });
    }

    /// Empty unless the node is reachable.
    QString machineOf(const QString &name) const
    {
        const ObjectPtr node = reachableNode(m_state, name);
        return node ? scheduling::machineIdOf(node->json) : QString();
    }

    /// Plans the next transfer of this pass, unless all are done.
    bool needsTransfer(const kinds::VolumeMove &move, const Objects &group, bool isLast)
    {
        for (const QString &name : move.group) {
            QD_INVARIANT(isLast == move.isHeld, "only a held volume is copied for the last time");
            const ObjectPtr volume = m_state.find({kinds::kVolume, {}, name});
            if (!isConversion(move, group) && kinds::isReplicated(*volume))
                continue;
            const Transfer transfer{
                name, machineOf(sourceOf(group)), move.target, isLast,
                kinds::VolumePlace::of(volume->json).current.id};
            if (!m_input.log.done.contains(transfer.key())) {
                m_plan.transfers.append(transfer);
                return true;
            }
        }
        return false;
    }

    void advance(const kinds::VolumeMove &move, const Objects &group)
    {
        for (const QString &name : move.group) {
            const ObjectPtr member = m_state.find({kinds::kVolume, {}, name});
            if (!member)
                return abandon(group, {});
            if (placeOf(member).current == move.target && move.isHeld)
                return commit(move, group);
        }
        if (isConversion(move, group) ? !needsConversion(*group.front())
                                      : !sideOf(group, move.target.node)) {
            m_busySources.insert(sourceOf(group));
            return abandon(group, {});
        }
        if (isConversion(move, group))
            markPending(group);
        const QString requested = requestOf(group).value_or(QString());
        if (std::ssize(group) != move.group.size() ||
            (!requested.isEmpty() && requested != move.target.node) ||
            std::ranges::none_of(group, [this](const ObjectPtr &each) { return isPending(each); }))
            return abandon(group, {});
        markPending(group);
        for (const QString &name : move.group) {
            if (const auto failure = m_input.log.failures.value(name);
                failure.copyId == move.target.id)
                return abandon(group, failure.message);
        }
        if (const QString obstacle = sourceObstacle(group); !obstacle.isEmpty())
            return abandon(group, obstacle);
        if (machineOf(move.target.node) != move.target.machineId)
            return abandon(group, "its target " + move.target.node + " is unavailable");
        if (const auto record = placeOf(group.front()).replication;
            record && record->id == move.target.id && record->isNew()) {
            // An image cannot shrink, so a conversion whose size was lowered begins again.
            if (record->slot >= 0 && record->bytes > imageBytesOf(*group.front()))
                return abandon(group, {});
            return note(group, record->problem, true);
        }
        if (move.isHeld) // as the last volume has it, which is written last
            finish(move, group);
        else if (placeOf(group.front()).move->isHeld)
            hold(move, group);
        else if (!needsTransfer(move, group, false))
            holdIfAllowed(move, group);
    }

    void holdIfAllowed(const kinds::VolumeMove &move, const Objects &group)
    {
        if (const auto fits = chooseTarget(group, move.target.node);
            !fits && !isConversion(move, group))
            return abandon(group, fits.error().message);
        if (const QString wait = budgetObstacle(m_state, podsOf(m_state, group)); !wait.isEmpty())
            return note(group, wait);
        if (awaitsReplicas(group, *reachableNode(m_state, sourceOf(group))))
            return note(group, "waits until its workload's other pods are ready");
        // One at a time, so that two moves do not count on the same budget or capacity.
        if (!std::exchange(m_isAnyHeld, true))
            hold(move, group);
    }

    void hold(kinds::VolumeMove move, const Objects &group)
    {
        move.isHeld = true;
        note(group, {}, false, [&move](VolumePlace &place) { place.move = move; });
    }

    void finish(const kinds::VolumeMove &move, const Objects &group)
    {
        Objects placed = podsOf(m_state, group);
        std::erase_if(
            placed, [&](const ObjectPtr &pod) { return pod->nodeName != sourceOf(group); });
        // Waiting could last for ever: the hold keeps the budget's other pods from starting.
        if (const QString spent = budgetObstacle(m_state, placed); !spent.isEmpty())
            return abandon(group, spent);
        for (const ObjectPtr &pod : placed) {
            if (!pod->deleting)
                m_plan.evictions.push_back(pod);
        }
        if (placed.empty() && !needsTransfer(move, group, true))
            commit(move, group);
    }

    void commit(const kinds::VolumeMove &move, const Objects &group)
    {
        QD_INVARIANT(move.isHeld, "no pod can start on a volume that switches");
        note(group, {}, false, [&move](VolumePlace &place) {
            if (!kinds::isImageId(place.current.id) || place.current.node == move.target.node)
                return place.switchTo(move.target, kinds::OldCopy::Fate::Redundant);
            place.move.reset();
            if (const auto &record = place.replication;
                record && record->isPeerCurrent() && record->peer == move.target.node)
                place.switchSides();
        });
    }

    const State &m_state;
    const MoveInput &m_input;
    Objects m_resting;       ///< not moving, and in no group yet
    QSet<QString> m_leaving; ///< pending for another reason than a conversion
    QSet<QString> m_busySources;
    bool m_isAnyHeld = false;
    bool m_hasBegun = false; ///< the input's new ID is used up
    std::optional<TargetChoice> m_choice;
    MovePlan m_plan;
};

/// Each of these holds for any stored state.
void checkWrite(const PlaceWrite &write)
{
    const VolumePlace before = placeOf(write.volume);
    const auto isListed = [&place = write.place](const kinds::VolumeCopy &copy) {
        return copy == place.current ||
               (place.replication && copy.id == place.replication->id &&
                copy.node == place.replication->peer) ||
               std::ranges::count(place.old, copy, &kinds::OldCopy::copy) > 0;
    };
    QD_INVARIANT(
        isListed(before.current) &&
            std::ranges::all_of(before.old, isListed, &kinds::OldCopy::copy),
        "a move forgets no copy");
    QD_INVARIANT(
        write.place.current == before.current ||
            (before.replication && before.replication->isPeerCurrent() &&
             before.replication->peer == write.place.current.node) ||
            (before.move && before.move->target.id == write.place.current.id),
        "a volume switches only to the target of its move");
}

} // namespace

void TransferLog::record(const Transfer &transfer, const Result<void> &outcome, qint64 nowMs)
{
    if (outcome) {
        done.insert(transfer.key());
        return;
    }
    Failure &failure = failures[transfer.volume];
    failure.copyId = transfer.target.id;
    failure.sourceId = transfer.sourceId;
    failure.nodes.removeAll(transfer.target.node);
    failure.nodes.append(transfer.target.node);
    failure.message = "the copy to " + transfer.target.node + " failed: " + outcome.error().text();
    failure.delayMs = std::clamp(2 * failure.delayMs, kFirstRetryMs, kMaxRetryMs);
    failure.retryAtMs = nowMs + failure.delayMs;
}

void TransferLog::keepOnly(const QSet<QString> &volumes)
{
    done.removeIf([&](const QString &key) { return !volumes.contains(key.section(u'/', 0, 0)); });
    failures.removeIf(
        [&](QHash<QString, Failure>::iterator each) { return !volumes.contains(each.key()); });
}

Result<void> PlaceWrite::applyTo(QJsonObject &current) const
{
    if (valueAt(current, "spec.csi") != valueAt(volume->json, "spec.csi"))
        return fail(code::conflict, "Volume " + volume->key.name + " has changed");
    place.storeIn(current);
    return {};
}

MovePlan planMoves(const State &state, const MoveInput &input)
{
    const MovePlan plan = MovePlanner(state, input).run();
    std::ranges::for_each(plan.writes, checkWrite);
    return plan;
}

} // namespace qd::volumes
