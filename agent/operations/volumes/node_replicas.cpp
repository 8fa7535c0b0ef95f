// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/node_replicas.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/cluster/control/peers.h"
#include "agent/host/trash/node_trash.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/network/overlay/node_status.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/file_worker.h"
#include "shared/base/log.h"
#include "shared/base/string_utils.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/remove_tree.h"
#include "shared/protocol/api/methods/volumes.h"

#include <QDir>
#include <QNetworkInterface>

namespace qd::volumes {
namespace {

constexpr qint64 kRestingPollMs = 500;
constexpr qint64 kSwitchingPollMs = 100;
constexpr qint64 kAddressPollMs = 2'000;

Task<api::ReplicaSpace> probeSpace(QString stateDirectory, qint64 spareBytes)
{
    QD_CO_TRY(co_await Drbd::check());
    const QString volumes = kube::kubelet::managedVolumePath(stateDirectory, {});
    const control::DiskSpace disk =
        control::diskSpace(QFileInfo::exists(volumes) ? volumes : stateDirectory);
    // An image must not bring the node to the kubelet's threshold for evictions.
    co_return api::ReplicaSpace{
        disk.usableBytes() + spareBytes - std::min(qint64(2) << 30, disk.totalBytes / 10)};
}

/// A conversion that is abandoned can copy into the mount point after the image is unmounted.
QString strayStaging(const Drbd &drbd, const QString &name)
{
    return CopyPaths::stagingIn(kube::kubelet::mountPointOf(drbd.stateDirectory, name));
}

Task<> performOnDevice(const Drbd *drbd, Operation operation, int slot, DeviceInput input)
{
    const QString stray = strayStaging(*drbd, input.device.name);
    if (operation == Operation::Down && !input.device.isMounted && QFileInfo::exists(stray))
        QD_CO_TRY(co_await inWorker(fileWorkers(), removeTree, stray));
    co_return co_await drbd->perform(operation, slot, input);
}

} // namespace

Task<qint64> spaceForImages(control::NodeLinks &links, QString machineId)
{
    constexpr int deadlineMs = 5'000;
    const QCborMap request;
    const auto space = co_await control::decodeReply<api::ReplicaSpace>(
        control::callPeer(&links, machineId, api::kNodeVolumeSpace.name, request, deadlineMs));
    QD_CO_TRY(space);
    co_return space->freeBytes;
}

NodeReplicas::NodeReplicas(const operations::Context &context)
    : m_context(context)
    , m_drbd{context.agent.workloads.stateDirectory, context.agent.workloads.runDirectory}
    , m_reports(context.agent.store, reportDirectory(context.agent.machineId), kReplicaFormat)
    , m_secrets(context.agent.store, secretDirectory(context.agent.machineId))
    , m_guard(
          context.runtime, {.name = "DRBD's disks",
                            .scope = operations::Scope::EveryNode,
                            .needsQuorum = false,
                            .step = std::bind_front(&NodeReplicas::guard, this)})
    , m_controller(
          context.runtime, {.name = "DRBD",
                            .scope = operations::Scope::EveryNode,
                            .records = {&m_reports},
                            .kinds = {kube::kinds::kVolume},
                            .step = std::bind_front(&NodeReplicas::decide, this)})
{
    rpc::serve(context.agent.methods, api::kNodeVolumeSpace, [this](const auto &call) {
        probeSpace(m_drbd.stateDirectory, m_context.trash.movedBytes()).spawn(this, call);
    });
    // A reboot leaves the mount points, which would mark their images as in use.
    const QDir mountPoints(kube::kubelet::mountPointOf(m_drbd.stateDirectory, {}));
    QStringList unused = mountPoints.entryList(QDir::Dirs | QDir::NoDotAndDotDot);
    for (const Device &device : m_drbd.devices())
        unused.removeOne(device.name);
    for (const QString &name : std::as_const(unused)) {
        if (const auto removed = removeTree(strayStaging(m_drbd, name)); !removed)
            qCWarning(lcNode).noquote() << removed.error().text();
        else if (!mountPoints.rmdir(name))
            qCWarning(lcNode).noquote() << "Cannot remove" << mountPoints.filePath(name);
    }
}

/// Empty while the overlay should have WireGuard and lacks its device. The mesh replaces that
/// device.
QString NodeReplicas::address() const
{
    const auto &mesh = m_context.kubernetes.networkStatus->mesh;
    if (mesh && mesh->network.contains(network::parseIpv4(m_context.kubernetes.nodeIp).value_or(0)))
        return m_context.kubernetes.nodeIp;
    const auto stored = m_context.agent.store.getLocal({network::kDefaultPrefix + "/config"});
    const auto overlay = network::parseNetworkConfig(stored ? stored->node.value : QByteArray());
    if (!overlay || overlay->backend != network::Backend::WireGuard)
        return m_context.kubernetes.nodeIp;
    const auto tunnel = QNetworkInterface::interfaceFromName(network::kWireGuardDevice);
    const std::optional<bool> leasesNodeIp = m_context.kubernetes.networkStatus->leasesNodeIp;
    if (!tunnel.isValid() || !leasesNodeIp)
        return {};
    // The hosts' firewalls know the node's address, so it is used wherever the tunnel carries it.
    if (overlay->tunnelsNodes() && *leasesNodeIp)
        return m_context.kubernetes.nodeIp;
    return tunnel.addressEntries().value(0).ip().toString();
}

/// It starts after a linearizable read, so the stored reports are this node's latest.
Task<> NodeReplicas::load()
{
    m_isLoaded = true;
    co_return {};
}

void NodeReplicas::decide(operations::Step &step)
{
    QMap<int, DeviceInput> inputs;
    const QMap<int, Device> devices = m_drbd.devices();
    for (const auto &[slot, device] : devices.asKeyValueRange())
        inputs[slot].device = device;
    for (const auto &[key, volume] : m_context.kubernetes.state().all(kube::kinds::kVolume)) {
        auto own = Assignment::of(*volume, m_context.agent.machineId);
        if (!own)
            continue;
        own->secret = QString::fromLatin1(m_secrets.all().value(key.name));
        if (DeviceInput &input = inputs[own->record.slot];
            !input.assignment || input.device.name == own->name())
            input.assignment = own;
    }
    if (!inputs.isEmpty() && !m_isLoaded)
        return step.act({}, load());
    if (!inputs.isEmpty() && step.monotonicMs >= m_addressMs) {
        m_address = address();
        m_addressMs = step.monotonicMs + kAddressPollMs;
    }
    const auto memories = std::exchange(m_memories, {});
    for (const auto &[slot, input] : inputs.asKeyValueRange()) {
        const QString name = input.assignment ? input.assignment->name() : input.device.name;
        const QString key = QString::number(slot) + u' ' + name;
        const auto memory = m_memories[key] =
            memories.contains(key) ? memories.value(key) : recall(input);
        input.hasImage =
            input.device.isUp ||
            QFileInfo::exists(
                kube::kubelet::managedVolumePath(m_drbd.stateDirectory, name) + "/disk");
        input.nowMs = step.monotonicMs;
        input.wallMs = step.wallMs;
        input.newToken = randomHex(8);
        drive(step, slot, input, memory);
    }
}

/// Stops the writes that the record does not allow, also while the store has no quorum.
void NodeReplicas::guard(operations::Step &step) const
{
    const QMap<int, Device> devices = m_drbd.devices();
    for (const auto &[slot, device] : devices.asKeyValueRange()) {
        if (device.writesToOneDiskUngranted())
            step.act(device.name, m_drbd.perform(Operation::Disconnect, slot, {.device = device}));
        if (device.isPrimary)
            step.repeatIn(kRestingPollMs);
    }
}

NodeReplicas::MemoryPtr NodeReplicas::recall(const DeviceInput &input) const
{
    const Assignment own = input.assignment.value_or(Assignment());
    const auto memory = std::make_shared<DeviceMemory>();
    if (const ReplicaReport stored = m_reports.all().value(own.volume); stored.id == own.record.id)
        memory->report = stored;
    memory->report.request.clear(); // it may have been used
    memory->attachedMs = memory->calmMs = m_context.agent.clock.monotonicMs();
    return memory;
}

void NodeReplicas::drive(
    operations::Step &step, int slot, const DeviceInput &input, const MemoryPtr &memory)
{
    const DevicePlan plan = planDevice(input, *memory);
    const QString device = "drbd" + QString::number(kFirstMinor + slot);
    // Without a deadline: the kernel would go on with an operation whose program is killed.
    if (plan.control != Operation::None)
        step.act(device, perform(plan.control, slot, input, memory), operations::Step::kForever);
    if (plan.files != Operation::None)
        step.act(
            device + " files", perform(plan.files, slot, input, memory),
            operations::Step::kForever);
    memory->report.address = m_address;
    const auto &own = input.assignment;
    if (own && m_reports.all().value(own->volume) != memory->report)
        step.act(own->volume, m_reports.put(own->volume, memory->report));
    step.repeatIn(
        own && own->isPrimary && input.device.isPeerPrimary ? kSwitchingPollMs : kRestingPollMs);
}

/// The error of an assigned copy is part of its report.
Task<> NodeReplicas::perform(Operation operation, int slot, DeviceInput input, MemoryPtr memory)
{
    const Clock &clock = m_context.agent.clock;
    memory->noteStart(operation, clock.monotonicMs());
    auto done = co_await performOnDevice(&m_drbd, operation, slot, input);
    if (!done && done.error().code == code::noSpace && m_context.trash.movedBytes() > 0) {
        auto purging = m_context.trash.purgeMovedCopies("a replicated volume needs the space");
        if (const auto purged = co_await shielded(&m_context.trash, std::move(purging)); !purged)
            done = purged;
    }
    const QString earlier = memory->errors.value(operation);
    memory->noteEnd(operation, done, clock.monotonicMs());
    if (done && operation == Operation::Grow)
        memory->fileSystemBytes = input.device.bytes;
    if (!done && earlier != memory->errors.value(operation))
        qCWarning(lcNode).noquote() << "DRBD" << input.device.name << done.error().text();
    m_guard.wake();
    m_controller.wake();
    co_return {};
}

} // namespace qd::volumes
