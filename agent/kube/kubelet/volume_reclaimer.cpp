// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/volume_reclaimer.h"

#include "agent/host/trash/item_files.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "shared/async/retry.h"
#include "shared/formats/kube/pod.h"

#include <QFileInfo>

namespace qd::kube::kubelet {

trash::Item trashItemOf(const Object &volume, const QString &reason)
{
    const Key claim = kinds::claimKeyOf(volume);
    QStringList modes = stringsAt(volume.json, "spec.accessModes");
    modes.removeDuplicates();
    return {
        .reason = reason,
        .name = claim.ns + u'/' + claim.name,
        .volume = volume.key.name,
        .claimUid = stringAt(volume.json, "spec.claimRef.uid"),
        .capacity = stringAt(volume.json, "spec.capacity.storage"),
        .storageClass = stringAt(volume.json, "spec.storageClassName"),
        .accessModes = modes,
        .isEphemeral = !annotationOf(volume.json, kinds::kEphemeralAnnotation).isEmpty(),
        .lineage = kinds::VolumePlace::of(volume.json).lineage};
}

VolumeReclaimer::VolumeReclaimer(
    const Context &context, trash::NodeTrash &trash, QString stateDirectory)
    : m_context(context)
    , m_trash(trash)
    , m_stateDirectory(std::move(stateDirectory))
{
    connect(&context.cache, &Cache::changed, this, [this](const Change &change) {
        note(change.after);
    });
    for (const auto &entry : context.state().all(kinds::kVolume))
        note(entry.second);
}

bool VolumeReclaimer::isDue(const ObjectPtr &volume) const
{
    return volume && volume->key.kind == kinds::kVolume &&
           kinds::managingNodeOf(*volume) == m_context.nodeName && kinds::isReclaimable(*volume);
}

void VolumeReclaimer::note(const ObjectPtr &volume)
{
    // A node may also hold only a copy of another node's volume.
    if (volume && volume->key.kind == kinds::kVolume &&
        (kinds::managingNodeOf(*volume) == m_context.nodeName ||
         QFileInfo::exists(managedVolumePath(m_stateDirectory, {}))))
        trash::prepareArea(m_stateDirectory, trash::kVolumeTrash);
    if (isDue(volume) && !m_running.contains(volume->key.name))
        run(volume->key).spawn(this, ignore);
}

Task<> VolumeReclaimer::run(Key key)
{
    constexpr std::chrono::seconds retryDelay{5};
    m_running.insert(key.name);
    co_await yield(); // leaves the cache's signal
    ignore(co_await retry(retryDelay, &VolumeReclaimer::reclaim, this, key));
    m_running.remove(key.name);
    co_return {};
}

Task<> VolumeReclaimer::reclaim(Key key)
{
    QD_CO_TRY(co_await m_context.cache.sync());
    const ObjectPtr volume = m_context.state().find(key);
    if (!isDue(volume))
        co_return {};
    // The object is the only record of the other copies.
    const auto place = kinds::VolumePlace::of(volume->json);
    if (place.move || place.replication || !place.old.isEmpty() || place.isHeld())
        co_return fail(code::conflict, "The volume has other copies");
    const Key claim = kinds::claimKeyOf(*volume);
    for (const ObjectPtr &pod : m_context.state().podsOnNode(m_context.nodeName)) {
        if (!m_context.state().find(claim) && !isPodTerminal(pod->json) &&
            kinds::claimsOf(pod->json).contains(claim))
            co_return fail(code::conflict, "A pod still uses the volume");
    }
    const QString name = kinds::directoryNameOf(key.name, place.current.id);
    if (QFileInfo::exists(mountPointOf(m_stateDirectory, name)))
        co_return fail(code::conflict, "DRBD still uses the volume");
    const QString path = managedVolumePath(m_stateDirectory, name);
    const trash::Item item = trashItemOf(*volume, trash::reason::kDeleted);
    const auto removed = co_await m_trash.put(path, item);
    if (!removed) {
        m_context.events.record(
            *volume, "kubelet", EventType::Warning, "VolumeFailedDelete", removed.error().text());
        co_return removed;
    }
    // Without the object or the item, a restore would report the data as lost.
    QD_CO_TRY(co_await m_trash.publish());
    // One write, because a worker may delete its volume but not change it.
    const Mutation finish = [nowMs = m_context.nowMs()](QJsonObject &json) {
        removeAt(json, "metadata.finalizers");
        setIfAbsent(json, "metadata.deletionTimestamp", formatTime(nowMs));
        return Result<void>();
    };
    QD_CO_TRY(co_await m_context.api.mutate(key, volume->uid, finish));
    co_return {};
}

} // namespace qd::kube::kubelet
