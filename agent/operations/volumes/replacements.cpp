// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/replacements.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/old_copies.h"
#include "shared/base/invalid.h"
#include "shared/protocol/api/methods/node_databases.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::volumes {

using namespace kube;

namespace {

constexpr qint64 kReplacementPollMs = 250;
constexpr qint64 kMergeDeadlineMs = 86'400'000; ///< it reads both copies of a volume
/// How long a caller waits for a step that keeps failing. A change of leader takes less.
constexpr qint64 kLeaderPatienceMs = 15'000;

QString replacementKey(const QString &id)
{
    return kReplacementRoot + u'/' + id;
}

Task<> failWith(Error error)
{
    co_return fail(error);
}

/// Gives each partial copy the other files of its volume, which is held and has no pods. Returns
/// why that is impossible, or else an empty string. After an error, it is repeated.
Task<QString> mergeCopies(operations::Context context, QList<ReplacedVolume> parts)
{
    for (const ReplacedVolume &part : std::as_const(parts)) {
        if (part.directories.isEmpty())
            continue;
        const api::PartialCopy request{part.name, part.copyId, part.directories};
        auto merging = control::callPeer(
            control::NodeLookup(context.agent), part.machineId, api::kNodeDatabaseMerge, request,
            control::kNoDeadline);
        const auto merged = co_await merging;
        if (merged)
            continue;
        const QList transient{code::conflict,       code::unreachable, code::nodeUnreachable,
                              code::unknownOutcome, code::noLeader,    code::cancelled,
                              code::deadline};
        if (transient.contains(merged.error().code))
            co_return fail(merged.error());
        co_return "the other files of " + part.name + " cannot be kept: " + merged.error().text();
    }
    co_return QString();
}

} // namespace

ReplacedVolume partFor(const Object &volume, const kinds::VolumeCopy &copy)
{
    trash::Item item = kubelet::trashItemOf(volume, trash::reason::kPruned);
    item.lineage.clear();
    return {volume.key.name, volume.uid, copy.node,
            copy.machineId,  copy.id,    QString::fromUtf8(trash::kItemFormat.encode(item))};
}

Result<Replacement> findReplacement(const operations::Context &context, const QString &id)
{
    QD_TRY_ASSIGN(stored, context.agent.store.getLocal({replacementKey(id)}));
    return kReplacementFormat.decode<Replacement>(stored->node.value);
}

Task<> storeReplacement(operations::Context context, QString id, Replacement record)
{
    record.author = context.agent.machineId;
    std::ranges::sort(record.parts, {}, &ReplacedVolume::name);
    const auto request =
        store::createRequest(replacementKey(id), kReplacementFormat.encode(record));
    const auto stored = co_await operations::commit(context.agent.store, request);
    co_return !stored && stored.error().code == code::keyExists ? Result<void>() : stored;
}

Task<> endPreparation(operations::Context context, QString id, Result<void> outcome)
{
    const auto change = [outcome](const Result<QByteArray> &stored) -> Result<QByteArray> {
        QD_TRY(stored);
        QD_TRY_ASSIGN(record, kReplacementFormat.decode<Replacement>(*stored));
        if (record->stage != Replacement::Preparing)
            return *stored;
        Replacement next = *record;
        next.stage = outcome ? Replacement::Stopping : Replacement::Abandoning;
        next.message = outcome ? QString() : outcome.error().text();
        return kReplacementFormat.encode(next);
    };
    auto edit = store::editKey(context.agent.store, replacementKey(id), change);
    co_return co_await edit;
}

Task<> awaitReplacement(operations::Context context, QString id, qint64 timeoutMs)
{
    const Clock &clock = context.agent.clock;
    const qint64 startMs = clock.monotonicMs();
    for (qint64 workingMs = startMs; clock.monotonicMs() - startMs < timeoutMs;) {
        auto record = findReplacement(context, id);
        if (!record && record.error().code == code::keyNotFound) // this voter is catching up
            record = Replacement();
        QD_CO_TRY(record);
        if (record->stage == Replacement::Done)
            co_return {};
        if (record->stage >= Replacement::Abandoning)
            co_return invalid("No volume was changed: " + record->message);
        if (record->message.isEmpty())
            workingMs = clock.monotonicMs();
        else if (clock.monotonicMs() - workingMs > kLeaderPatienceMs)
            co_return fail(code::conflict, kRestoreContinues + ". It waits: " + record->message);
        co_await sleepFor(std::chrono::milliseconds(kReplacementPollMs));
    }
    co_return fail(code::deadline, "The volumes have yet to switch; that continues");
}

Replacements::Replacements(const operations::Context &context)
    : m_context(context)
    , m_records(context.agent.store, kReplacementRoot, kReplacementFormat)
    , m_controller(
          context.runtime, {.name = "volume replacements",
                            .scope = operations::Scope::EveryNode,
                            .records = {&m_records},
                            .kinds = {kinds::kVolume},
                            .step = std::bind_front(&Replacements::decide, this)})
{
}

void Replacements::decide(operations::Step &step)
{
    const State &state = m_context.kubernetes.state();
    const bool isLeader = m_context.runtime.isLeader();
    const auto busyBefore = std::exchange(m_busyMs, {});
    for (const auto &[id, record] : m_records.all().asKeyValueRange()) {
        if (!record.isRunning())
            continue;
        step.repeatIn(kReplacementPollMs); // for pods, nodes, the guard and the leadership
        qint64 &busyMs = m_busyMs[id] = busyBefore.value(id, step.monotonicMs);
        const auto guard = m_context.agent.store.getLocal({record.guardKey});
        const bool isGuarded = guard && guard->node.value.startsWith(record.guardValue.toUtf8());
        const ReplacementPlan plan =
            planReplacement(state, {id, record, isGuarded, step.monotonicMs - busyMs});
        if (plan.isBusy)
            busyMs = step.monotonicMs;
        if (isLeader && (plan.next || !plan.writes.isEmpty() || !plan.podsToStop.empty()))
            step.act(
                record.subject + u' ' + id, carryOut(id, m_records.indexOf(id), plan),
                record.isPartial() && plan.checksCopies ? kMergeDeadlineMs
                                                        : operations::Step::kDeadlineMs);
    }
    if (!isLeader)
        return;
    for (const auto &[id, error] : m_records.errors().asKeyValueRange())
        step.act(id, failWith(error)); // so that health reports it
    // A record that cannot be read may still hold its volumes.
    const QList<PlaceWrite> releases = planReleases(state, m_records.all());
    if (!releases.isEmpty() && m_records.errors().isEmpty())
        step.act("held volumes", write(releases));
}

/// Stores why a step fails, for the caller that awaits it.
Task<> Replacements::carryOut(QString id, quint64 index, ReplacementPlan plan)
{
    Replacement record = m_records.all().value(id);
    const auto done = co_await perform(id, index, plan);
    const QString message = done ? QString() : done.error().text();
    if (record.mayHold() && !(done && plan.next) &&
        std::exchange(record.message, message) != message)
        QD_CO_TRY(co_await m_records.put(id, record, index));
    co_return done;
}

Task<> Replacements::perform(QString id, quint64 index, ReplacementPlan plan)
{
    const Context &context = m_context.kubernetes;
    QD_CO_TRY(co_await write(plan.writes));
    for (const ObjectPtr &pod : plan.podsToStop)
        QD_CO_TRY(co_await stopPod(context, pod));
    for (const PlaceWrite &each : std::as_const(plan.switches)) {
        const Mutation change = [context, id, each](QJsonObject &json) {
            markStalePods(context.state(), *each.volume, each.place.current, json);
            setEntry(json, "metadata.annotations", kReplacedAnnotation, id);
            return each.applyTo(json);
        };
        QD_CO_TRY(co_await forgetUpload(context, each.volume->key.name));
        QD_CO_TRY(co_await context.api.mutate(each.volume->key, each.volume->uid, change));
    }
    for (const ReplacedVolume &part : std::as_const(plan.orphans))
        QD_CO_TRY(co_await sendToTrash(part));
    for (const ObjectPtr &volume : plan.withStalePods)
        QD_CO_TRY(co_await deleteStalePods(context, volume->key));
    if (!plan.next)
        co_return {};
    Replacement &next = *plan.next;
    if (plan.checksCopies) {
        QD_CO_TRY_ASSIGN(missing, co_await findMissingCopy(next.parts));
        next.message = *missing;
        if (missing->isEmpty()) {
            QD_CO_TRY_ASSIGN(obstacle, co_await mergeCopies(m_context, next.parts));
            next.message = *obstacle;
        }
        if (!next.message.isEmpty())
            next.stage = Replacement::Abandoning;
    }
    QD_CO_TRY(
        co_await m_records.put(id, next, index, next.isRunning() ? 0 : trash::kRetentionSeconds));
    if (next.stage == Replacement::Done)
        m_context.agent.events.record(
            {.kind = "volume.replaced",
             .subject = next.subject,
             .message = "The restore " + id + " has replaced the data of " + next.subject});
    co_return {};
}

Task<> Replacements::write(QList<PlaceWrite> writes)
{
    for (const PlaceWrite &each : std::as_const(writes)) {
        const Mutation change = [each](QJsonObject &json) -> Result<void> {
            // Once it is released, its node may already have found that it can delete the volume.
            if (valueAt(json, "status.phase") != valueAt(each.volume->json, "status.phase"))
                return fail(code::conflict, "Volume " + each.volume->key.name + " has changed");
            return each.applyTo(json);
        };
        QD_CO_TRY(
            co_await m_context.kubernetes.api.mutate(each.volume->key, each.volume->uid, change));
    }
    co_return {};
}

Task<> Replacements::sendToTrash(ReplacedVolume part)
{
    if (nodeNameOfMachine(m_context.kubernetes.state(), part.machineId).isEmpty())
        co_return {};
    control::NodeLinks *const links = &m_context.agent.links;
    QD_CO_TRY(co_await callAboutCopy(links, api::kNodeVolumeFence.name, part.name, part.copy()));
    QD_CO_TRY(co_await callAboutCopy(
        links, api::kNodeVolumeDelete.name, part.name, part.copy(), part.item.toUtf8()));
    co_return {};
}

Task<QString> Replacements::findMissingCopy(QList<ReplacedVolume> parts)
{
    for (const ReplacedVolume &part : std::as_const(parts)) {
        QD_CO_TRY_ASSIGN(
            exists, co_await callAboutCopy(
                        &m_context.agent.links, api::kNodeVolumeFind.name, part.name, part.copy()));
        if (!*exists)
            co_return part.node + " lacks the new data of " + part.name;
    }
    co_return QString();
}

} // namespace qd::volumes
