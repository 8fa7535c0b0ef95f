// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/survivors/service.h"

#include "agent/cluster/access/service.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/host/trash/engine/items.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/greeting.h"
#include "agent/operations/survivors/node_directories.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/old_copies.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/volumes.h"
#include "shared/protocol/health/problems.h"

#include <QCryptographicHash>

namespace qd::survivors {
namespace {

using backup::FormerCopy;
using backup::Survivors;

/// A machine that was off during the restore is looked for this long, at growing intervals.
constexpr qint64 kSearchMs = 7 * 86'400'000;
constexpr qint64 kMinSearchIntervalMs = 5'000;
constexpr int kSearchSlowdown = 20;

/// The ID of an adopted copy that needs a new one. It is derived, so that a repetition finds it.
QString renamedId(const FormerCopy &offer)
{
    const QString digits = QString::fromLatin1(
        QCryptographicHash::hash(offer.id().toUtf8(), QCryptographicHash::Sha256).toHex());
    return kube::kinds::isImageId(offer.copyId) ? u'r' + digits.left(11) : digits.left(12);
}

class Service final : public NodeDirectories {
public:
    explicit Service(const operations::Context &context);

    QList<HealthProblem> problems() const override;

private:
    const kube::State &objects() const { return m_context.kubernetes.state(); }
    kube::ObjectPtr volumeOf(const FormerCopy &offer) const
    {
        return objects().find({kube::kinds::kVolume, {}, offer.volume});
    }
    bool isMember(const QString &machineId) const
    {
        return !volumes::nodeNameOfMachine(objects(), machineId).isEmpty();
    }
    /// Null unless the offer's machine is a ready node.
    kube::ObjectPtr nodeOf(const FormerCopy &offer) const;
    api::SurvivingCopy rowOf(const FormerCopy &offer) const;
    void decide(operations::Step &step);
    Task<> search(QList<backup::FormerMachine> machines);
    Task<> survey(kube::ObjectPtr node);
    Task<Survivors> current();
    Task<api::Items<api::SurvivingCopy>> list();
    Task<> adopt(api::SurvivorAdoption request);
    Task<> switchTo(FormerCopy offer, kube::ObjectPtr volume);
    Task<> decline(api::SurvivorId request);
    Task<> setAside(FormerCopy copy);
    Task<> settle(FormerCopy offer, QString kind, QString message);

    operations::Records<Survivors> m_record{
        m_context.agent.store, backup::kSurvivorsKey, backup::kSurvivorsFormat};
    qint64 m_nextSearchMs = 0; ///< monotonic
    QObject m_tasks;
    operations::Controller m_controller{
        m_context.runtime,
        {.name = "surviving nodes",
         .scope = operations::Scope::LeaderWithPods,
         .records = {&m_record},
         .isRelevant =
             [this](const kube::Change &change) {
                 return m_record.indexOf() != 0 && (change.kind() == kube::Kind::Node ||
                                                    change.kind() == kube::kinds::kVolume);
             },
         .step = std::bind_front(&Service::decide, this)}};
};

Service::Service(const operations::Context &context)
    : NodeDirectories(context)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serveTask(methods, api::kVolumeSurvivors, this, &Service::list, &m_tasks);
    rpc::serveTask(methods, api::kVolumeAdopt, this, &Service::adopt, &m_tasks);
    rpc::serveTask(methods, api::kVolumeDecline, this, &Service::decline, &m_tasks);
}

kube::ObjectPtr Service::nodeOf(const FormerCopy &offer) const
{
    return volumes::reachableNode(
        objects(), volumes::nodeNameOfMachine(objects(), offer.machineId));
}

api::SurvivingCopy Service::rowOf(const FormerCopy &offer) const
{
    const kube::ObjectPtr volume = volumeOf(offer);
    const bool hasJoined = nodeOf(offer) != nullptr;
    return {
        offer.id(), volume ? backup::claimNameOf(*volume) : QString(),
        hasJoined ? "ready" : "waiting", adviceFor(offer, hasJoined, volume != nullptr)};
}

QList<HealthProblem> Service::problems() const
{
    if (!m_context.runtime.isLeader())
        return {};
    const auto record = m_record.get();
    if (!record)
        return {health::failedCheck("surviving nodes", record.error().text())};
    QList<HealthProblem> found;
    for (const FormerCopy &offer : record->offers(objects())) {
        const api::SurvivingCopy row = rowOf(offer);
        found += health::problemOf(
            "volume.survivor", health::Severity::Error,
            {row.id, row.volume.isEmpty() ? offer.volume : row.volume, {}, offer.node},
            row.message);
    }
    return found;
}

void Service::decide(operations::Step &step)
{
    const auto record = m_record.get();
    if (m_record.indexOf() == 0 || !record)
        return;
    for (const auto &[key, node] : objects().all(kube::Kind::Node)) {
        if (!record->surveyed.contains(kube::scheduling::machineIdOf(node->json)) &&
            volumes::reachableNode(objects(), key.name))
            step.act("directories of " + key.name, survey(node));
    }
    for (const FormerCopy &offer : record->undisputed(objects())) {
        if (nodeOf(offer))
            step.act(offer.id(), switchTo(offer, volumeOf(offer)));
    }
    const qint64 ageMs = step.wallMs - record->restoredMs;
    if (record->silent.isEmpty() || ageMs > kSearchMs)
        return;
    if (step.monotonicMs >= m_nextSearchMs)
        step.act("search", search(record->silent));
    step.repeatIn(std::max(m_nextSearchMs - step.monotonicMs, kMinSearchIntervalMs));
}

Task<> Service::search(QList<backup::FormerMachine> machines)
{
    QD_CO_TRY_ASSIGN(record, m_record.get());
    const qint64 ageMs = m_context.kubernetes.nowMs() - record->restoredMs;
    m_nextSearchMs = m_context.agent.clock.monotonicMs() +
                     std::max(kMinSearchIntervalMs, ageMs / kSearchSlowdown);
    const QSslCertificate authority = m_context.access->credentials().authority;
    QD_CO_TRY_ASSIGN(found, co_await backup::findResponding(machines, authority));
    if (found->isEmpty())
        co_return {};
    auto note = m_record.edit([&](Survivors &stored) {
        for (const QString &id : *found)
            stored.noteResponse(id);
        return Result<void>();
    });
    co_return co_await note;
}

Task<> Service::survey(kube::ObjectPtr node)
{
    const QString machineId = kube::scheduling::machineIdOf(node->json);
    const control::NodeLookup nodes(m_context.agent);
    auto listing = control::callPeer(
        nodes, machineId, api::kNodeVolumeDirectories, {}, control::kPeerDeadlineMs);
    QD_CO_TRY_ASSIGN(directories, co_await listing);
    // A copy that was fenced after the backup is listed as such again.
    QStringList fenced = directories->items.filter(kFencedPrefix);
    fenced.replaceInStrings(kFencedPrefix, QString());
    const QList<FormerCopy> unlisted = backup::unrecordedCopies(objects(), *node, fenced);
    for (const FormerCopy &copy : unlisted)
        QD_CO_TRY(co_await setAside(copy));
    auto note = m_record.edit([&](Survivors &stored) {
        stored.noteSurvey(objects(), *node, directories->items);
        return Result<void>();
    });
    co_return co_await note;
}

Task<Survivors> Service::current()
{
    QD_CO_TRY(co_await m_record.sync());
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    co_return m_record.get();
}

Task<api::Items<api::SurvivingCopy>> Service::list()
{
    QD_CO_TRY_ASSIGN(record, co_await current());
    api::Items<api::SurvivingCopy> rows;
    for (const FormerCopy &offer : record->offers(objects()))
        rows.items.append(rowOf(offer));
    co_return rows;
}

Task<> Service::adopt(api::SurvivorAdoption request)
{
    QD_CO_TRY_ASSIGN(record, co_await current());
    QD_CO_TRY_ASSIGN(offer, record->findOffer(objects(), request.id));
    if (!nodeOf(*offer) || (request.into.isEmpty() && !volumeOf(*offer)))
        co_return fail(code::conflict, rowOf(*offer).message);
    if (!record->surveyed.contains(offer->machineId))
        co_return fail(code::conflict, offer->node + " has not listed its directories yet");
    QD_CO_TRY_ASSIGN(
        volume,
        volumes::findVolume(objects(), request.into.isEmpty() ? offer->volume : request.into));
    co_return co_await switchTo(*offer, *volume);
}

/// The data that the volume had so far is fenced.
Task<> Service::switchTo(FormerCopy offer, kube::ObjectPtr volume)
{
    kube::kinds::VolumeCopy copy{
        volumes::nodeNameOfMachine(objects(), offer.machineId), offer.machineId, offer.copyId};
    // Replacing data takes a new ID, by which the pods of the previous copy are found. So does an
    // image, which would otherwise overwrite the other half of its replica.
    if (!backup::awaitsData(volume) || volume->key.name != offer.volume ||
        kube::kinds::isImageId(offer.copyId)) {
        copy.id = renamedId(offer);
        const api::DirectoryRename request{
            offer.directory(), kube::kinds::directoryNameOf(volume->key.name, copy.id)};
        const auto renamed = co_await control::callPeer(
            &m_context.agent.links, offer.machineId, api::kNodeVolumeRename.name,
            api::toMap(request), control::kPeerDeadlineMs);
        QD_CO_TRY(renamed);
    }
    QD_CO_TRY(co_await volumes::reassign(m_context.kubernetes, volume, copy));
    co_return co_await settle(
        offer, "volume.adopted",
        backup::claimNameOf(*volume) + " continues with the data in " + offer.id());
}

Task<> Service::decline(api::SurvivorId request)
{
    QD_CO_TRY_ASSIGN(record, co_await current());
    QD_CO_TRY_ASSIGN(offer, record->findOffer(objects(), request.id));
    // A machine that is no member cannot be asked. Its directory is offered again if it joins.
    if (volumeOf(*offer) || isMember(offer->machineId))
        QD_CO_TRY(co_await setAside(*offer));
    co_return co_await settle(*offer, "volume.declined", offer->id() + " is set aside");
}

/// The copy is fenced. Without a volume to list it, it goes to its node's trash.
Task<> Service::setAside(FormerCopy copy)
{
    if (const kube::ObjectPtr volume = volumeOf(copy)) {
        const kube::kinds::OldCopy old{{copy.node, copy.machineId, copy.copyId}};
        const auto list = volumes::placeMutation([old](kube::kinds::VolumePlace &place) {
            if (place.current != old.copy) // it may have been adopted meanwhile
                place.old.append(old);
            return Result<void>();
        });
        QD_CO_TRY(co_await m_context.kubernetes.api.mutate(volume->key, volume->uid, list));
        co_return {};
    }
    // Its claim is unknown, so a restore from the trash creates one with these values.
    const trash::Item item{
        .reason = trash::reason::kPruned,
        .name = "default/" + copy.volume,
        .volume = copy.volume,
        .capacity = "1Gi",
        .accessModes = QStringList{"ReadWriteOnce"}};
    const QCborMap request =
        api::toMap(api::VolumeCopy{copy.volume, copy.copyId, trash::kItemFormat.encode(item)});
    for (const char *method : {api::kNodeVolumeFence.name, api::kNodeVolumeDelete.name}) {
        const auto done = co_await control::callPeer(
            &m_context.agent.links, copy.machineId, method, request, control::kPeerDeadlineMs);
        if (!done)
            co_return fail(done.error().during("Cannot move " + copy.id() + " to the trash"));
    }
    co_return {};
}

Task<> Service::settle(FormerCopy offer, QString kind, QString message)
{
    auto forget = m_record.edit([&](Survivors &stored) {
        stored.copies.removeAll(offer);
        if (!isMember(offer.machineId))
            stored.surveyed.removeAll(offer.machineId);
        return Result<void>();
    });
    QD_CO_TRY(co_await forget);
    m_context.agent.events.record(
        {.kind = kind, .subject = offer.volume, .node = offer.node, .message = message});
    co_return {};
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return std::make_unique<NodeDirectories>(context);
    return std::make_unique<Service>(context);
}

} // namespace qd::survivors
