// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/old_copies.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::volumes {

using namespace kube;

QString nodeNameOfMachine(const State &state, const QString &machineId)
{
    for (const auto &[key, node] : state.all(Kind::Node)) {
        if (scheduling::machineIdOf(node->json) == machineId)
            return key.name;
    }
    return {};
}

QString fencedLocation(const QString &volume, const kinds::VolumeCopy &copy)
{
    return copy.node + u':' +
           CopyPaths::of({}, volume, copy.id).value_or(CopyPaths()).fenced.mid(1);
}

Task<bool> callAboutCopy(
    control::NodeLinks *links, const char *method, QString volume, kinds::VolumeCopy copy,
    QByteArray description)
{
    const QCborMap request = api::toMap(api::VolumeCopy{volume, copy.id, description});
    const auto reply = co_await control::decodeReply<api::VolumeCopyFound>(
        control::callPeer(links, copy.machineId, method, request, control::kNoDeadline));
    if (!reply)
        co_return fail(reply.error().during(copy.node));
    co_return reply->exists;
}

OldCopies::OldCopies(const operations::Context &context)
    : m_context(context)
    , m_controller(
          context.runtime, {.name = "old volume copies",
                            .scope = operations::Scope::LeaderWithPods,
                            .kinds = {kinds::kVolume, Kind::Node},
                            .step = std::bind_front(&OldCopies::decide, this)})
{
}

void OldCopies::decide(operations::Step &step)
{
    constexpr qint64 deadlineMs = 3'600'000; // a node may have to delete a large staged copy
    const State &state = m_context.kubernetes.state();
    QMap<QString, Copies> byNode;
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        if (hasStalePods(*volume))
            step.act("pods of " + key.name, deleteStalePods(m_context.kubernetes, key));
        for (const kinds::OldCopy &old : kinds::VolumePlace::of(volume->json).old) {
            const QString node = nodeNameOfMachine(state, old.copy.machineId);
            if (node.isEmpty() ? old.fate != Fate::Outdated || kinds::isReclaimable(*volume)
                               : old.fate != Fate::Fenced && reachableNode(state, node))
                byNode[node].append({volume, old});
        }
    }
    for (const auto &[node, copies] : byNode.asKeyValueRange())
        step.act(node, settleAll(copies), deadlineMs);
}

Task<> OldCopies::settleAll(Copies copies)
{
    Result<void> outcome;
    for (const auto &each : std::as_const(copies)) {
        const auto settled = co_await settle(each.first, each.second);
        if (!settled)
            outcome =
                fail(settled.error().during("Cannot retire a copy of " + each.first->key.name));
    }
    co_return outcome;
}

Task<> OldCopies::settle(ObjectPtr volume, kinds::OldCopy old)
{
    const State &state = m_context.kubernetes.state();
    const QString node = nodeNameOfMachine(state, old.copy.machineId);
    if (node.isEmpty() && kinds::isReclaimable(*volume))
        co_return co_await setFate(volume, old.copy, std::nullopt);
    if (node.isEmpty()) // it is fenced if the machine joins again
        co_return co_await setFate(volume, old.copy, Fate::Outdated);
    const auto exists =
        co_await callAboutCopy(links(), api::kNodeVolumeFence.name, volume->key.name, old.copy);
    QD_CO_TRY(exists);
    if (!*exists)
        co_return co_await setFate(volume, old.copy, std::nullopt);
    if (old.goesToTrash() && reachableNode(state, kinds::managingNodeOf(*volume))) {
        QD_CO_TRY_ASSIGN(isSpare, co_await hasCurrentCopy(volume));
        if (*isSpare)
            co_return co_await discard(volume, old);
    }
    QD_CO_TRY(co_await setFate(volume, old.copy, Fate::Fenced));
    m_context.agent.events.record(
        {.severity = ClusterEvent::Severity::Warning,
         .kind = "volume.fenced",
         .subject = volume->key.name,
         .node = node,
         .message = "An outdated copy is kept in " + fencedLocation(volume->key.name, old.copy)});
    co_return {};
}

Task<api::Items<QString>> OldCopies::prune(QString name)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(volume, findVolume(m_context.kubernetes.state(), name));
    const auto place = kinds::VolumePlace::of((*volume)->json);
    api::Items<QString> deleted;
    for (const kinds::OldCopy &old : place.old) {
        if (old.fate != Fate::Fenced)
            continue;
        QD_CO_TRY_ASSIGN(isSpare, co_await hasCurrentCopy(*volume));
        if (!*isSpare && !kinds::isReclaimable(**volume)) {
            Error kept{
                code::conflict, "The fenced copies are kept: the current one on " +
                                    place.current.node + " is missing or unavailable"};
            if (!reachableNode(m_context.kubernetes.state(), place.current.node))
                kept.detail.insert("awaits", place.current.node);
            co_return fail(kept);
        }
        QD_CO_TRY(co_await discard(*volume, old));
        deleted.items.append(fencedLocation((*volume)->key.name, old.copy));
        m_context.agent.events.record(
            {.kind = "volume.pruned",
             .subject = (*volume)->key.name,
             .node = old.copy.node,
             .message = "Deleted " + deleted.items.last()});
    }
    co_return deleted;
}

Task<bool> OldCopies::hasCurrentCopy(ObjectPtr volume)
{
    Copy current = kinds::VolumePlace::of(volume->json).current;
    const ObjectPtr node = reachableNode(m_context.kubernetes.state(), current.node);
    if (!node)
        co_return false;
    current.machineId = scheduling::machineIdOf(node->json);
    co_return co_await callAboutCopy(links(), api::kNodeVolumeFind.name, volume->key.name, current);
}

Task<QString> OldCopies::lineageOf(ObjectPtr volume, Copy copy)
{
    const auto isRedundant = [copy](const kinds::VolumePlace &place) {
        return std::ranges::any_of(place.old, [&copy](const kinds::OldCopy &old) {
            return old.copy == copy && old.fate == Fate::Redundant;
        });
    };
    const Mutation begin =
        placeMutation([isRedundant, id = newCopyId()](kinds::VolumePlace &place) {
            if (place.lineage.isEmpty() && isRedundant(place))
                place.lineage = id;
            return Result<void>();
        });
    QD_CO_TRY_ASSIGN(
        written, co_await m_context.kubernetes.api.mutate(volume->key, volume->uid, begin));
    const auto place = kinds::VolumePlace::of((*written)->json);
    co_return isRedundant(place) ? place.lineage : QString();
}

Task<> OldCopies::discard(ObjectPtr volume, kinds::OldCopy old)
{
    trash::Item item = kubelet::trashItemOf(
        *volume, old.fate == Fate::Replaced ? trash::reason::kReplaced : trash::reason::kPruned);
    item.replacement = old.replacement;
    item.parts = old.parts;
    item.lineage.clear();
    if (old.fate == Fate::Redundant) {
        QD_CO_TRY_ASSIGN(lineage, co_await lineageOf(volume, old.copy));
        item.reason = trash::reason::kMoved;
        item.lineage = *lineage;
    }
    const QByteArray description = trash::kItemFormat.encode(item);
    QD_CO_TRY(co_await callAboutCopy(
        links(), api::kNodeVolumeDelete.name, volume->key.name, old.copy, description));
    co_return co_await setFate(volume, old.copy, std::nullopt);
}

Task<> OldCopies::setFate(ObjectPtr volume, Copy copy, std::optional<Fate> fate)
{
    const Mutation mutation = placeMutation([copy, fate](kinds::VolumePlace &place) {
        const auto isThis = [&copy](const kinds::OldCopy &old) { return old.copy == copy; };
        const auto found = std::ranges::find_if(std::as_const(place.old), isThis);
        if (found == place.old.cend())
            return Result<void>();
        kinds::OldCopy changed = *found;
        place.old.removeIf(isThis);
        if (fate) {
            changed.fate = *fate;
            place.old.append(changed);
        }
        return Result<void>();
    });
    QD_CO_TRY(co_await m_context.kubernetes.api.mutate(volume->key, volume->uid, mutation));
    co_return {};
}

} // namespace qd::volumes
