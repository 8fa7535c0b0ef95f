// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/drill_copy.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/local_rows.h"
#include "agent/cluster/control/peers.h"
#include "agent/host/trash/item_files.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/volume_restore.h"
#include "agent/operations/saved_objects/recreate.h"
#include "agent/operations/volumes/engine/target_choice.h"
#include "shared/async/file_worker.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/drill.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/remove_tree.h"
#include "shared/protocol/api/methods/metrics.h"

#include <QDir>

namespace qd::backup {
namespace {

/// A pod without a probe is ready at once, even if it fails as soon as it reads its data.
constexpr qint64 kDrillSettleMs = 10'000;
constexpr std::chrono::milliseconds kDrillPoll{500};
constexpr qsizetype kMaxDrillCandidates = 10;
constexpr qint64 kSpareMemoryBytes = 256 << 20; ///< above the default threshold for evictions

/// First those that run the application, which have its images and its architecture.
QList<kube::ObjectPtr> candidateNodes(const kube::State &state, const Drill &drill)
{
    QSet<QString> homes;
    for (const auto &pod : state.inNamespace(kube::Kind::Pod, drill.name.section(u'/', 0, 0)))
        homes.insert(pod->nodeName);
    QList<kube::ObjectPtr> nodes;
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        const bool isTainted = !kube::arrayAt(node->json, "spec.taints").isEmpty();
        const bool isOpen = !kube::boolAt(node->json, "spec.unschedulable") &&
                            (!isTainted || homes.contains(key.name));
        if (volumes::reachableNode(state, key.name) && kube::isConditionTrue(node->json, "Ready") &&
            (drill.node.isEmpty() ? isOpen : drill.node == key.name))
            nodes.insert(homes.contains(key.name) ? 0 : nodes.size(), node);
    }
    return nodes.mid(0, kMaxDrillCandidates);
}

Task<kube::ObjectPtr> chooseDrillNode(Job job, DrillNode *nodes, Drill drill, DrillPlan plan)
{
    control::LocalRows<NodeUsage> usage(job.context.agent.methods, api::kNodeUsage);
    ignore(co_await usage.refresh()); // without measurements, the pods' requests count
    api::DrillRoom room{0, memoryOf(job.objects(), drill.name, usage.rows().values())};
    for (const DrillVolume &volume : std::as_const(plan.volumes))
        room.sizeBytes += volume.source ? volume.source->data.sizeBytes : 0;
    QStringList refusals;
    const QList<kube::ObjectPtr> candidates = candidateNodes(job.objects(), drill);
    for (const kube::ObjectPtr &node : candidates) {
        const QString machineId = kube::scheduling::machineIdOf(node->json);
        const auto checked = co_await nodes->checkOn(machineId, room);
        if (checked)
            co_return node;
        refusals.append(node->key.name + ": " + checked.error().text());
    }
    if (refusals.isEmpty())
        refusals.append(drill.node.isEmpty() ? "none is ready" : drill.node + " is not ready");
    co_return fail(
        code::conflict, "No node can take a copy of " + formatSize(room.sizeBytes) +
                            " on disk and " + formatSize(room.memoryBytes) +
                            " in memory: " + refusals.join("; "));
}

bool hasVolumesIn(const Manifest &manifest, const QString &ns)
{
    return std::ranges::any_of(manifest.volumes, [&ns](const SavedVolume &volume) {
        return volume.claim.startsWith(ns + u'/');
    });
}

std::vector<kube::ObjectPtr> volumesOfCopy(const kube::State &state, const QString &ns)
{
    std::vector<kube::ObjectPtr> found;
    for (const auto &entry : state.all(kube::kinds::kVolume)) {
        if (kube::kinds::claimKeyOf(*entry.second).ns == ns)
            found.push_back(entry.second);
    }
    return found;
}

Task<> deleteObject(kube::Context context, kube::ObjectPtr object)
{
    const kube::DeleteOptions options{.uid = object->uid};
    if (!object->deleting)
        QD_CO_TRY(co_await context.api.remove(object->key, options));
    co_return {};
}

} // namespace

DrillNode::DrillNode(const operations::Context &context)
    : m_context(context)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serveTask(methods, api::kNodeBackupCheckDrill, this, &DrillNode::check, &m_tasks);
    rpc::serveTask(methods, api::kNodeBackupEraseDrill, this, &DrillNode::erase, &m_tasks);
}

Task<> DrillNode::checkOn(const QString &machineId, const api::DrillRoom &request)
{
    const control::NodeLookup nodes(m_context.agent);
    if (machineId == nodes.self())
        return check(request);
    return control::callPeer(
        nodes, machineId, api::kNodeBackupCheckDrill, request, control::kPeerDeadlineMs);
}

Task<> DrillNode::eraseOn(const QString &machineId, const QString &ns)
{
    const control::NodeLookup nodes(m_context.agent);
    const api::Name request{ns};
    if (machineId == nodes.self())
        return erase(request);
    return control::callPeer(
        nodes, machineId, api::kNodeBackupEraseDrill, request, control::kNoDeadline);
}

/// An agent that does not serve this would not isolate the copy either.
Task<> DrillNode::check(api::DrillRoom request)
{
    QD_CO_TRY(requireRestic());
    const NodeUsage usage = m_context.figures.usage ? m_context.figures.usage() : NodeUsage();
    if (const qint64 free = usage.memoryCapacityBytes - usage.memoryBytes;
        usage.memoryBytes >= 0 && free < request.memoryBytes + kSpareMemoryBytes)
        co_return fail(code::limit, "only " + formatSize(free) + " of memory is free");
    const QString volumes =
        kube::kubelet::managedVolumePath(m_context.agent.workloads.stateDirectory, {});
    // For the whole copy, which must not push anything out of the trash while it runs. Each
    // download then holds a reservation of its own.
    QD_CO_TRY(co_await control::reserveRoom(volumes, request.sizeBytes, control::RoomUse::Volume));
    co_return {};
}

Task<> DrillNode::erase(api::Name request)
{
    QD_CO_TRY(require(kube::drill::isNamespace(request.name), "It is not a drill's namespace"));
    const QString state = QDir(m_context.agent.workloads.stateDirectory).absolutePath();
    const QDir volumes(kube::kubelet::managedVolumePath(state, {}));
    const QStringList pattern{request.name + "-*"};
    // A download outlives the leader that has requested it, and would install its directory later.
    if (!QDir(volumes.filePath(".staging")).entryList(pattern, QDir::Dirs).isEmpty())
        co_return fail(code::conflict, "a volume is still being downloaded");
    const QStringList names = volumes.entryList(pattern, QDir::Dirs);
    for (const QString &name : names) {
        const QString path = QFileInfo(volumes.filePath(name)).canonicalFilePath();
        if (trash::isMountedIn(trash::mountTable(), path))
            co_return fail(code::conflict, name + " is still mounted");
        QD_CO_TRY(co_await eraseTree(volumes.filePath(name)));
    }
    // The claims that controllers have added to the copy were reclaimed in the usual way.
    auto loading = onWorker<trash::StoredItems>(
        [state](const CancelFlag &) { return trash::loadItems(state); });
    QD_CO_TRY_ASSIGN(stored, co_await loading);
    for (const trash::Item &item : std::as_const(stored->items)) {
        if (!item.name.startsWith(request.name + u'/'))
            continue;
        QD_CO_TRY(co_await m_context.trash.purge(item.id, "the drill has ended"));
        QD_CO_TRY(co_await m_context.trash.publish());
    }
    co_return {};
}

Task<DrillCopy> prepareCopy(Job job, OpenTarget *open, DrillNode *nodes, Drill drill)
{
    if (!open->contents.unreadable.isEmpty()) // it may be the newest
        co_return fail(code::corrupt, "A backup is unreadable: " + open->contents.unreadable);
    const QString original = drill.name.section(u'/', 0, 0);
    const QString ns = kube::drill::kPrefix + randomHex(6);
    const QList<Manifest> &backups = open->contents.backups;
    for (auto manifest = backups.rbegin(); manifest != backups.rend(); ++manifest) {
        if (manifest->series != open->state.series ||
            (manifest->isPartial() && !hasVolumesIn(*manifest, original)))
            continue;
        const auto saved =
            co_await readSavedObjects(job.context, open->repository, manifest->files, original);
        if (!saved)
            co_return fail(saved.error().during("Cannot read the backup " + manifest->id));
        auto plan = planDrill({*saved, *manifest, drill.name, ns, open->state.volumes});
        if (!plan && manifest->isPartial()) // it is of another application
            continue;
        QD_CO_TRY(plan);
        QD_CO_TRY_ASSIGN(node, co_await chooseDrillNode(job, nodes, drill, *plan));
        pinDrill(*plan, (*node)->key.name);
        co_return DrillCopy{ns, manifest->id, *plan, *node};
    }
    co_return fail(code::notFound, "This cluster has no backup of " + drill.name);
}

Task<> createCopy(Job job, OpenTarget *open, DrillCopy copy)
{
    const kube::WriteOptions options;
    for (DrillVolume &volume : copy.plan.volumes) {
        const QString name = kube::stringAt(volume.json, "metadata.name");
        kube::kinds::VolumePlace place{
            {copy.node->key.name, kube::scheduling::machineIdOf(copy.node->json), {}}};
        if (volume.source) {
            const auto fetched = co_await fetchCopy(job, open, *volume.source, name, copy.node);
            if (!fetched)
                co_return fail(fetched.error().during("Cannot restore " + volume.source->claim));
            place.current = *fetched;
        }
        place.storeIn(volume.json);
        if (!volume.source) // the kubelet creates the directory of a volume that was never used
            kube::removeAt(volume.json, "metadata.annotations");
        QD_CO_TRY(
            co_await job.context.kubernetes.api.create(kube::kinds::kVolume, volume.json, options));
    }
    QD_CO_TRY(co_await saved_objects::recreate(job.context.kubernetes, copy.plan.objects, copy.ns));
    co_return {};
}

Task<> awaitHealthyCopy(kube::Context context, Drill drill)
{
    deploy::Execution run;
    run.deployment.options.rollsBack = false; // so a pod may crash until its database is up
    run.deadlineMs = context.clock.monotonicMs() + qint64(drill.timeoutSeconds) * 1000;
    for (;;) {
        QList<deploy::Observation> seen = observeDrill(context.state(), drill.ns);
        QD_CO_TRY_ASSIGN(
            isHealthy, deploy::judge(run, seen, kDrillSettleMs, context.clock.monotonicMs()));
        if (*isHealthy)
            break;
        co_await sleepFor(kDrillPoll);
    }
    if (context.state().inNamespace(kube::Kind::Pod, drill.ns).empty())
        co_return fail(
            code::notFound, "No pod ran: the application was stopped, or its copy deleted");
    co_return {};
}

Task<> deleteCopy(Job job, DrillNode *nodes, Drill drill)
{
    QD_CO_TRY(require(kube::drill::isNamespace(drill.ns), "The drill's record is invalid"));
    const kube::Context &context = job.context.kubernetes;
    while (const auto ns = context.state().find({kube::Kind::Namespace, {}, drill.ns})) {
        QD_CO_TRY(co_await deleteObject(context, ns));
        co_await sleepFor(kDrillPoll);
    }
    if (const auto priority = context.state().find({priorityClassKind(), {}, drill.ns}))
        QD_CO_TRY(co_await deleteObject(context, priority));
    for (auto left = volumesOfCopy(context.state(), drill.ns); !left.empty();
         left = volumesOfCopy(context.state(), drill.ns)) {
        for (const kube::ObjectPtr &volume : left) {
            if (kube::drill::owns({}, volume->key.name))
                QD_CO_TRY(co_await deleteObject(context, volume));
        }
        co_await sleepFor(kDrillPoll);
    }
    // A node that has left the cluster keeps its directories until it is reset.
    if (control::NodeLookup(job.context.agent).find(drill.machineId))
        QD_CO_TRY(co_await nodes->eraseOn(drill.machineId, drill.ns));
    co_return {};
}

} // namespace qd::backup
