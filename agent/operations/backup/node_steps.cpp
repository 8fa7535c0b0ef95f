// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/node_steps.h"

#include "agent/cluster/control/disk_room.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/core/local_pods.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/handlers.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/file_repair.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/file_worker.h"
#include "shared/async/timeout.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"

#include <QElapsedTimer>
#include <QFileInfo>

namespace qd::backup {
namespace {

/// The second hook undoes the first, so it gets this much even if no time is left.
constexpr qint64 kMinAfterHookMs = 30'000;

Task<> probe(api::BackupProbe request)
{
    QD_CO_TRY(requireRestic());
    if (request.directory.isEmpty())
        co_return {};
    const auto digest = co_await repositoryDigest(request.directory);
    co_return require(digest && *digest == request.sha256, kUnsharedTarget);
}

/// Viewers can read the error, so it omits the output, which may hold a secret.
Task<> runHook(kube::LocalPods *pods, Hook hook, QString script, qint64 limitMs)
{
    if (script.isEmpty())
        co_return {};
    const QString what = "the hook of pod " + hook.pod->key.name + " failed";
    if (!pods)
        co_return fail(code::unsupported, what + ": this node runs no containers");
    const kube::ExecOptions options{{"sh", "-ec", script}};
    auto started = co_await pods->exec(hook.pod->uid, hook.container, options);
    if (!started)
        co_return fail(started.error().during(what));
    const auto ended = co_await kube::kubelet::collectOutput(
        std::move(*started), 0, std::max<qint64>((limitMs + 999) / 1000, 1));
    if (!ended && ended.error().code == code::deadline)
        co_return fail(code::deadline, what + ": " + kNoHookTime);
    if (!ended)
        co_return fail(ended.error().during(what));
    if (ended->exitCode != 0)
        co_return fail(code::io, what + " with status " + QString::number(ended->exitCode));
    co_return {};
}

Task<api::VolumeSnapshot> saveWithHook(operations::Context context, VolumeToSave source, Hook hook)
{
    if (!hook.directory.isEmpty())
        source.path += u'/' + hook.directory;
    QElapsedTimer timer;
    timer.start();
    const auto prepared = co_await runHook(context.pods, hook, hook.before, source.step.maxHookMs);
    const qint64 beforeMs = timer.elapsed();
    const Repository::Source options{.isLive = true};
    Result<api::VolumeSnapshot> saved;
    if (prepared)
        saved = co_await saveDirectory(context, source, options);
    timer.start();
    const qint64 leftMs = std::max(source.step.maxHookMs - beforeMs, kMinAfterHookMs);
    const auto finished = co_await runHook(context.pods, hook, hook.after, leftMs);
    QD_CO_TRY(prepared);
    QD_CO_TRY(saved);
    QD_CO_TRY(finished);
    saved->hookMs = beforeMs + timer.elapsed();
    co_return saved;
}

/// False for a volume that is lost, awaited or on another node.
bool hasCurrentCopy(const operations::Context &context, const QString &state, const QString &name)
{
    const auto volume = volumes::findVolume(context.kubernetes.state(), name);
    if (!volume || kube::kinds::managingNodeOf(**volume) != context.kubernetes.nodeName)
        return false;
    const auto current = kube::kinds::VolumePlace::of((*volume)->json).current;
    return QFileInfo::exists(
        kube::kubelet::managedVolumePath(state, kube::kinds::directoryNameOf(name, current.id)));
}

} // namespace

Task<QString> repositoryDigest(const QString &directory)
{
    auto read = onWorker<QString>([directory](const CancelFlag &) {
        return readFileBytes(directory + "/config", kMaxConfigFileBytes).map(sha256Hex);
    });
    return withTimeout(std::move(read), std::chrono::seconds(30));
}

NodeSteps::NodeSteps(const operations::Context &context)
    : m_context(context)
    , m_stateDirectory(QFileInfo(context.agent.workloads.stateDirectory).absoluteFilePath())
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serve(methods, api::kNodeBackupProbe, [this](const auto &call) {
        probe(call.request()).spawn(&m_tasks, call);
    });
    rpc::serveTask(methods, api::kNodeBackupSave, this, &NodeSteps::save, &m_tasks);
    rpc::serveTask(methods, api::kNodeBackupSaveGroup, this, &NodeSteps::saveGroup, &m_tasks);
    rpc::serveTask(methods, api::kNodeBackupFetch, this, &NodeSteps::fetch, &m_tasks);
}

template <class Request, class Reply>
Task<Reply> NodeSteps::runOn(
    QString node, api::Method<Request, Reply> method, Request request, Task<Reply> local)
{
    const control::NodeLookup nodes(m_context.agent);
    auto step =
        node == nodes.self()
            ? fromCallback<Reply>([&](const auto &done) { std::move(local).spawn(&m_tasks, done); })
            : control::callPeer(nodes, node, method, request, control::kNoDeadline);
    const auto reply = co_await step;
    if (reply)
        co_return reply;
    Error error = reply.error();
    if (error.code == code::unreachable)
        error.code = code::nodeUnreachable;
    co_return fail(error.during(nodes.nameOf(node)));
}

Task<> NodeSteps::probeOn(const QString &node, const api::BackupProbe &request)
{
    return runOn(node, api::kNodeBackupProbe, request, probe(request));
}

Task<api::VolumeSnapshot> NodeSteps::saveOn(const QString &node, const api::VolumeBackupStep &step)
{
    return runOn(node, api::kNodeBackupSave, step, save(step));
}

Task<NodeSteps::Outcomes> NodeSteps::saveGroupOn(const QString &node, const Group &group)
{
    return runOn(node, api::kNodeBackupSaveGroup, group, saveGroup(group));
}

Task<> NodeSteps::fetchOn(const QString &node, const api::VolumeBackupStep &step)
{
    return runOn(node, api::kNodeBackupFetch, step, fetch(step));
}

Result<VolumeToSave> NodeSteps::sourceOf(const api::VolumeBackupStep &step) const
{
    QD_TRY(api::checkBackupTarget(step.repository));
    QD_TRY_ASSIGN(paths, volumes::CopyPaths::of(m_stateDirectory, step.volume, step.copy));
    if (m_saving.contains(step.volume))
        return fail(code::conflict, "an earlier backup of this volume is still running");
    QD_TRY_ASSIGN(volume, volumes::findVolume(m_context.kubernetes.state(), step.volume));
    VolumeToSave source{step, *volume, paths->data};
    if (kube::kinds::isImageId(step.copy)) // a lookup in it can block while its I/O is suspended
        return source;
    source.isUnused = !QFileInfo::exists(source.path) &&
                      kube::kubelet::isNewVolume(**volume, m_context.agent.machineId);
    if (source.isUnused) {
        source.path = m_stateDirectory + kWorkDirectory + "/empty";
        QD_TRY(makeDirectory(source.path, 0777));
    }
    QD_TRY(requireDirectory(source.path));
    return source;
}

Task<api::VolumeSnapshot> NodeSteps::save(api::VolumeBackupStep step)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(source, sourceOf(step));
    m_saving.insert(step.volume);
    const auto release = qScopeGuard([this, &step] { m_saving.remove(step.volume); });
    QD_CO_TRY_ASSIGN(
        hook,
        source->isUnused ? Result<Hook>() : hookFor(m_context.kubernetes.state(), *source->volume));
    if (hook->pod)
        co_return co_await saveWithHook(m_context, *source, *hook);
    const QList<VolumeToSave> alone{*source}; // it is unused, or has lost its hook meanwhile
    QD_CO_TRY_ASSIGN(outcomes, co_await saveInstant(m_context, alone));
    if (!outcomes->first().error.isEmpty())
        co_return fail(code::io, outcomes->first().error);
    co_return outcomes->first().saved;
}

Task<NodeSteps::Outcomes> NodeSteps::saveGroup(Group group)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    Outcomes outcomes;
    QList<VolumeToSave> sources;
    QSet<QString> names;
    for (const api::VolumeBackupStep &step : std::as_const(group.items)) {
        const auto source = sourceOf(step);
        outcomes.items.append({{}, source ? QString() : source.error().text()});
        if (source) {
            sources.append(*source);
            names.insert(step.volume);
        }
    }
    m_saving += names;
    const auto release = qScopeGuard([this, &names] { m_saving -= names; });
    auto saved = co_await saveInstant(m_context, sources);
    QD_CO_TRY(saved);
    for (api::VolumeOutcome &outcome : outcomes.items) {
        if (outcome.error.isEmpty())
            outcome = saved->takeFirst();
    }
    co_return outcomes;
}

Task<> NodeSteps::fetch(api::VolumeBackupStep step)
{
    QD_CO_TRY(api::checkBackupTarget(step.repository));
    QD_CO_TRY(require(isValid(step.source), "Invalid snapshot"));
    QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(m_stateDirectory, step.volume, step.copy));
    const QString parent = QFileInfo(paths->staging).path();
    QD_CO_TRY(makeDirectory(parent));
    // The data that it replaces goes to the trash. A lost volume needs no room there.
    const bool replaces = hasCurrentCopy(m_context, m_stateDirectory, step.volume);
    const auto use = replaces ? control::RoomUse::Volume : control::RoomUse::Replaceable;
    QD_CO_TRY_ASSIGN(room, co_await control::reserveRoom(parent, step.source.sizeBytes, use));
    const Repository repository(step.repository, m_stateDirectory + kWorkDirectory);
    volumes::CopyPaths root = *paths;
    root.staging += u'/' + step.source.directory;
    Result<QStringList> tags;
    if (step.source.hasRawLinks)
        tags = co_await repository.snapshotTags(step.source.snapshot);
    QD_CO_TRY(tags);
    auto install = onWorker<void>([root, tags](const CancelFlag &cancelled) -> Result<void> {
        QD_TRY(repairTree(root.staging, *tags, cancelled));
        return volumes::installCopy(root);
    });
    auto download = repository.restore(step.source.snapshot, paths->staging);
    auto fetched = co_await control::whileRoomLasts(parent, std::move(download));
    if (fetched)
        fetched = co_await install;
    const auto removed = co_await removeDirectory(paths->staging);
    co_return fetched ? removed : fetched;
}

} // namespace qd::backup
