// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/volume_saver.h"

#include "agent/kube/kinds/csi.h"
#include "agent/operations/backup/engine/restic_error.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "shared/async/timeout.h"

#include <QElapsedTimer>

namespace qd::backup {
namespace {

constexpr std::chrono::seconds kNamespaceHeadStart{30};
constexpr int kMaxUnanswered = 3;
const QString kMovedMeanwhile = QStringLiteral("it was moved or deleted during the backup");

QString summaryOf(const QStringList &remarks)
{
    const QString text = remarks.join("; ");
    if (text.size() <= kMaxMessageLength)
        return text;
    return text.left(kMaxMessageLength) + QStringLiteral("... (%1 in all)").arg(remarks.size());
}

QString lastIdleSnapshot(const QList<Manifest> &backups, const QString &volume, const Contents &own)
{
    QString last;
    for (const Manifest &backup : backups) {
        const SavedVolume *const saved = backup.findVolume(volume);
        if (!saved || !saved->data.wasIdle)
            continue;
        const auto listed = own.seriesOf.lowerBound(saved->data.snapshot);
        if (listed != own.seriesOf.end() && listed.key().startsWith(saved->data.snapshot))
            last = listed.key();
    }
    return last;
}

} // namespace

VolumeSaver::VolumeSaver(Job job, OpenTarget &open, VolumeGroup volumes)
    : m_job(std::move(job))
    , m_open(open)
    , m_volumes(std::move(volumes))
    , m_plan(planSaving(m_job.objects(), m_volumes))
{
    for (const kube::ObjectPtr &volume : m_volumes)
        m_outcomes[volume->key.name].error = "it was still waiting for its namespace's hooks";
    for (const kube::ObjectPtr &volume : m_plan.excess)
        m_outcomes[volume->key.name].error = "a backup holds at most 1,000 volumes";
}

Task<> VolumeSaver::start()
{
    for (const auto &entry : m_job.objects().all(kube::kinds::kVolume)) {
        if (const auto id = kube::kinds::CsiVolumeId::of(*entry.second))
            m_job.report(
                "Not saving " + claimNameOf(*entry.second) +
                ": its data belongs to the CSI driver " + id->driver);
    }
    for (const VolumeGroup &group : m_plan.groups)
        QD_CO_TRY(co_await saveOrRetry(group, std::nullopt));
    const QStringList namespaces = m_plan.hooked.keys();
    for (const QString &ns : namespaces) {
        m_running.insert(ns);
        saveNamespace(ns).spawn(&m_tasks, [this, ns](const Result<void> &) { // it notes its errors
            m_running.remove(ns);
            m_ended.notify();
        });
        ignore(co_await withTimeout(awaitNamespace(ns), kNamespaceHeadStart));
    }
    co_return {};
}

Task<> VolumeSaver::awaitNamespace(QString ns)
{
    while (m_running.contains(ns))
        QD_CO_TRY(co_await m_ended.wait());
    co_await yield(); // leaves the namespace's task
    co_return {};
}

Task<> VolumeSaver::finish()
{
    while (!isFinished())
        QD_CO_TRY(co_await awaitNamespace(*m_running.cbegin()));
    co_return {};
}

Task<> VolumeSaver::saveNamespace(QString ns)
{
    auto leftMs = hookShareMs(m_job.objects(), ns);
    const VolumeGroup volumes = m_plan.hooked.value(ns);
    for (const kube::ObjectPtr &volume : volumes) {
        if (!leftMs || *leftMs <= 0) {
            m_outcomes[volume->key.name].error = leftMs ? kNoHookTime : leftMs.error().text();
            continue;
        }
        QElapsedTimer timer;
        timer.start();
        const VolumeGroup alone{volume};
        QD_CO_TRY(co_await saveOrRetry(alone, *leftMs));
        const api::VolumeOutcome outcome = m_outcomes.value(volume->key.name);
        *leftMs -= outcome.error.isEmpty() ? outcome.saved.hookMs : timer.elapsed();
    }
    co_return {};
}

/// The whole group is repeated, so that it stays of one instant.
Task<> VolumeSaver::saveOrRetry(VolumeGroup group, std::optional<qint64> hookMs)
{
    for (const kube::ObjectPtr &volume : group)
        m_job.report("Saving the volume " + claimNameOf(*volume));
    QD_CO_TRY(co_await save(group, hookMs));
    bool repeats = false;
    for (const kube::ObjectPtr &volume : group) {
        const QString error = m_outcomes.value(volume->key.name).error;
        repeats |= error == kMovedMeanwhile;
        if (!error.contains(kRepositoryInUse))
            continue;
        // Only a job may remove another job's lock. If it cannot, the error above stands.
        const auto own = co_await m_open.repository.ofVolume(volume->key.name);
        if (own) {
            const auto unlocked = co_await own->unlock();
            repeats |= unlocked.has_value();
        }
    }
    if (repeats)
        QD_CO_TRY(co_await save(group, hookMs));
    if (const qint64 ms = m_outcomes.value(group.front()->key.name).saved.pauseMs)
        m_job.report(QStringLiteral("Paused the pods of %1 for %2 ms")
                         .arg(claimNameOf(*group.front()))
                         .arg(ms));
    co_return {};
}

Task<> VolumeSaver::save(VolumeGroup group, std::optional<qint64> hookMs)
{
    NodeSteps::Group steps;
    QList<kube::kinds::VolumeCopy> copies;
    for (const kube::ObjectPtr &volume : group) {
        const kube::kinds::VolumeCopy copy = currentCopy(volume->key.name);
        auto step = co_await prepare(volume->key.name, copy);
        if (!step || (!copies.isEmpty() && copy.machineId != copies.first().machineId)) {
            m_outcomes[volume->key.name].error = step ? kMovedMeanwhile : step.error().text();
            continue;
        }
        step->maxHookMs = hookMs.value_or(step->maxHookMs);
        steps.items.append(*step);
        copies.append(copy);
    }
    if (copies.isEmpty())
        co_return {};
    auto replies = co_await request(copies.first(), steps, hookMs.has_value());
    if (const auto synced = co_await m_job.context.kubernetes.cache.sync(); !synced)
        replies = fail(synced.error());
    for (qsizetype i = 0; i < copies.size(); ++i) {
        api::VolumeOutcome &outcome = m_outcomes[steps.items[i].volume];
        outcome = replies ? replies->value(i) : api::VolumeOutcome{{}, replies.error().text()};
        if (currentCopy(steps.items[i].volume) != copies[i])
            outcome.error = kMovedMeanwhile;
        else if (outcome.error.isEmpty() && !isValid(outcome.saved))
            outcome.error = copies[i].node + " reported an invalid snapshot";
    }
    co_return {};
}

Task<api::VolumeBackupStep> VolumeSaver::prepare(QString volume, kube::kinds::VolumeCopy copy)
{
    if (copy.node.isEmpty())
        co_return fail(code::conflict, "it was deleted during the backup");
    if (copy.id == kAwaitedCopy)
        co_return fail(code::conflict, "it has not been restored yet");
    if (!m_job.liveMachines().contains(copy.machineId))
        co_return fail(code::nodeUnreachable, copy.node + " is down");
    if (m_unanswered >= kMaxUnanswered) // each further volume would wait for its own timeout
        co_return fail(code::nodeUnreachable, "the target is unreachable");
    const auto own = co_await m_open.repository.ofVolume(volume);
    Result<Contents> contents;
    if (own)
        contents = co_await own->listOrCreate();
    else
        contents = fail(own.error());
    const bool isUnanswered = !contents && contents.error().code == code::nodeUnreachable;
    m_unanswered = isUnanswered ? m_unanswered + 1 : 0;
    QD_CO_TRY(contents);
    api::VolumeBackupStep step{own->location(), volume, copy.id, m_open.state.series};
    step.idleParent = lastIdleSnapshot(m_open.contents.backups, volume, *contents);
    co_return step;
}

Task<QList<api::VolumeOutcome>>
VolumeSaver::request(kube::kinds::VolumeCopy place, NodeSteps::Group steps, bool hasHooks)
{
    if (!hasHooks) {
        auto reply = co_await m_job.steps.saveGroupOn(place.machineId, steps);
        QD_CO_TRY(reply);
        for (api::VolumeOutcome &outcome : reply->items) {
            if (!outcome.error.isEmpty())
                outcome.error.prepend(place.node + ": ");
        }
        co_return reply->items;
    }
    QList<api::VolumeOutcome> outcomes;
    for (const api::VolumeBackupStep &step : std::as_const(steps.items)) {
        const auto saved = co_await m_job.steps.saveOn(place.machineId, step);
        outcomes.append(outcomeOf(saved));
    }
    co_return outcomes;
}

kube::kinds::VolumeCopy VolumeSaver::currentCopy(const QString &volume) const
{
    const kube::ObjectPtr found = m_job.objects().find({kube::kinds::kVolume, {}, volume});
    return kube::kinds::VolumePlace::of(found ? found->json : QJsonObject()).current;
}

Manifest VolumeSaver::describe(Manifest manifest, QStringList missing) const
{
    QStringList flaws;
    for (const kube::ObjectPtr &volume : m_volumes) {
        const QString claim = claimNameOf(*volume);
        const auto [saved, error] = m_outcomes.value(volume->key.name);
        if (!error.isEmpty()) {
            missing.append("volume " + claim + ": " + error);
            continue;
        }
        if (!saved.flaw.isEmpty())
            flaws.append("volume " + claim + ": " + saved.flaw);
        manifest.volumes.append({volume->key.name, claim, saved});
        manifest.sizeBytes += saved.sizeBytes;
    }
    manifest.missing = summaryOf(missing);
    manifest.flaws = summaryOf(flaws);
    return manifest;
}

} // namespace qd::backup
