// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/workflows/drbd_model.h"

#include "agent/cluster/control/disk_space.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/operations/volumes/drbd.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "tests/simulation/operations/disk.h"

namespace qd::opsim {
namespace {

using Disk = volumes::Device::Disk;
using Link = volumes::Device::Link;

struct ModelDevice : volumes::Device {
    Process *kernel = nullptr;
    volumes::Assignment role;

    bool isBroken = false; ///< its file system has seen an I/O error
    qint64 heardMs = 0;
    qint64 syncEndMs = 0;
    int session = 0; ///< the same on both ends of a connection

    QString state() const { return world().machines[kernel->node].directory + "/state"; }
    QString image() const { return kube::kubelet::managedVolumePath(state(), name); }
    QString mountPoint() const { return kube::kubelet::mountPointOf(state(), name); }
    /// The file "disk" holds only the image's size.
    qint64 imageBytes() const { return readOrEmpty(image() + "/disk").toLongLong(); }
    /// The generations of its data, oldest first; empty if it is inconsistent.
    QByteArray history() const { return readOrEmpty(image() + "/meta"); }
    void setHistory(const QByteArray &text) const
    {
        const DurableWrites durable;
        if (!overwriteFile(image() + "/meta", text))
            violated("an attached image has gone: " + image());
    }
    void continueAlone()
    {
        setHistory(history() + randomHex(4).toLatin1());
        peerDisk = Disk::Outdated;
        isSuspended = false;
    }
    void loseLink(Link next)
    {
        if (link >= Link::Connected) {
            peerDisk = peerDisk == Disk::Inconsistent ? peerDisk : Disk::None;
            isSuspended = isPrimary && disk != Disk::None && peerDisk == Disk::None;
            isBroken |= isPrimary && disk == Disk::None;
        }
        link = next;
        session = 0;
        isPeerPrimary = false;
    }
};

std::map<std::pair<int, int>, ModelDevice> g_devices; ///< by node and slot
std::array<qint64, kNodes> g_badDiskUntilMs;
qint64 g_cutUntilMs = 0;

/// The other end, if packets pass.
ModelDevice *partnerOf(const ModelDevice &device)
{
    for (auto &[key, other] : g_devices) {
        if (&other != &device && key.second == device.role.record.slot && other.kernel->isAlive &&
            other.link != Link::StandAlone && other.session == device.session &&
            other.role.ownAddress == device.role.otherAddress &&
            other.role.otherAddress == device.role.ownAddress && nowMs() >= g_cutUntilMs &&
            world().canReach(key.first, device.kernel->node))
            return &other;
    }
    return nullptr;
}

void exchangeState(ModelDevice &a, ModelDevice &b)
{
    for (const auto &[own, other] : {std::pair(&a, &b), std::pair(&b, &a)}) {
        own->peerDisk = other->disk;
        own->isPeerPrimary = other->isPrimary;
        own->heardMs = nowMs();
    }
}

void shakeHands(ModelDevice &a, ModelDevice &b)
{
    static int sessions = 0;
    const bool isEqual = a.history() == b.history();
    const bool isSplit =
        !a.history().startsWith(b.history()) && !b.history().startsWith(a.history());
    ModelDevice &target = a.history().size() < b.history().size() ? a : b;
    if (a.role.secret != b.role.secret || (a.isPrimary && b.isPrimary) ||
        (!isEqual && target.isPrimary) || isSplit || a.disk == Disk::None || b.disk == Disk::None) {
        a.link = b.link = Link::StandAlone;
        a.isSplit = b.isSplit = isSplit;
        return;
    }
    if (!isEqual)
        target.setHistory({});
    ++sessions;
    for (ModelDevice *each : {&a, &b}) {
        each->disk = each->history().isEmpty() ? Disk::Inconsistent : Disk::UpToDate;
        each->link = isEqual ? Link::Connected : Link::Syncing;
        each->isSuspended = false;
        each->session = sessions;
        each->syncEndMs = nowMs() + between(200, 4'000);
    }
    exchangeState(a, b);
}

void advanceDevice(ModelDevice &device)
{
    ModelDevice *const other = device.link == Link::StandAlone ? nullptr : partnerOf(device);
    if (device.isSuspended && device.hasGrant && device.disk != Disk::None)
        device.continueAlone();
    if (device.link == Link::Waiting && other && oneIn(5))
        shakeHands(device, *other);
    if (device.link < Link::Connected)
        return;
    if (!other) {
        if (nowMs() > device.heardMs + 2'000 && oneIn(10))
            device.loseLink(Link::Waiting);
        return;
    }
    if (device.disk == Disk::None)
        device.link = other->link = Link::Connected;
    if (device.link == Link::Syncing && device.disk == Disk::Inconsistent &&
        other->disk == Disk::UpToDate && nowMs() > device.syncEndMs) {
        writeTree(device.image() + "/fs", readTree(other->image() + "/fs"));
        device.setHistory(other->history());
        device.disk = Disk::UpToDate;
        device.link = other->link = Link::Connected;
    }
    exchangeState(device, *other);
}

void tickDevices()
{
    std::erase_if(g_devices, [](const auto &each) {
        if (!each.second.kernel->isAlive)
            writeTree(each.second.mountPoint(), {});
        return !each.second.kernel->isAlive;
    });
    for (auto &[key, device] : g_devices)
        advanceDevice(device);
    after(100, outside(), tickDevices);
}

ModelDevice *deviceAt(const QString &path)
{
    for (auto &[key, device] : g_devices) {
        if (device.kernel->isAlive && isPathWithin(path, device.mountPoint()))
            return &device;
    }
    return nullptr;
}

Result<void> promoteDevice(ModelDevice &device)
{
    ModelDevice *const other = partnerOf(device);
    QD_TRY(require(device.disk >= Disk::Outdated, "Need access to UpToDate data"));
    if (device.link >= Link::Connected) {
        QD_TRY(require(other && !other->isPrimary, "Multiple primaries not allowed"));
    } else {
        QD_TRY(require(device.hasGrant, "Refusing to be Primary while peer is not outdated"));
        device.continueAlone();
    }
    device.isPrimary = true;
    device.disk = Disk::UpToDate;
    return {};
}

Result<void> releaseDevice(ModelDevice &device)
{
    device.isMounted = false;
    for (const Container &container : std::as_const(containers())) {
        for (const Mount &mount : container.mounts)
            QD_TRY(require(deviceAt(mount.source) != &device, "Device is held open by someone"));
    }
    QD_TRY(require(!device.isSuspended, "I/O is suspended"));
    writeTree(device.mountPoint(), {});
    device.isPrimary = device.isBroken = false;
    return {};
}

Result<void> createImage(const volumes::Assignment &role)
{
    QD_TRY(control::checkFreeSpace(currentMachine().directory, role.record.bytes));
    writeTree(
        kube::kubelet::managedVolumePath(currentMachine().directory + "/state", role.name()),
        {{"disk", QByteArray::number(role.record.bytes)}, {"meta", {}}});
    return {};
}

Result<void> extendImage(ModelDevice &device, qint64 bytes)
{
    QD_TRY(control::checkFreeSpace(device.image(), bytes - device.backingBytes));
    const DurableWrites durable;
    device.backingBytes = bytes;
    return overwriteFile(device.image() + "/disk", QByteArray::number(bytes));
}

void disconnectDevice(ModelDevice &device, ModelDevice *other, bool detaches)
{
    if (other)
        other->loseLink(Link::Waiting);
    device.loseLink(Link::StandAlone);
    if (!detaches)
        return;
    device.disk = Disk::None;
    device.isSuspended = false;
    device.isBroken = true;
}

Result<void> applyOperation(volumes::Operation operation, int slot, const volumes::Assignment &role)
{
    using enum volumes::Operation;
    const std::pair key(currentProcess().node, slot);
    if (operation == Create)
        return createImage(role);
    QD_TRY(require(
        operation != Attach || nowMs() >= g_badDiskUntilMs.at(key.first), "Input/output error"));
    QD_TRY(require(operation == Attach || g_devices.contains(key), "Unknown resource"));
    ModelDevice &device = g_devices[key];
    ModelDevice *const other = device.link >= Link::Connected ? partnerOf(device) : nullptr;
    switch (operation) {
    case Attach:
        device = {{.isUp = true, .name = role.name()}, currentMachine().kernel, role};
        device.bytes = device.backingBytes = device.imageBytes();
        device.disk = device.history().isEmpty() ? Disk::Inconsistent : Disk::Consistent;
        return makeDirectory(device.mountPoint());
    case Connect:
        QD_TRY(require(device.link == Link::StandAlone, "Device has a net-config"));
        device.role = role;
        device.endpoints = role.endpoints();
        device.isSplit = false;
        device.link = Link::Waiting;
        break;
    case Initialize:
        QD_TRY(require(other != nullptr, "Not connected"));
        for (ModelDevice *each : {&device, other}) {
            each->setHistory("0");
            each->disk = Disk::UpToDate;
        }
        break;
    case Grant:
    case Revoke:
        device.hasGrant = operation == Grant;
        break;
    case Promote:
        return promoteDevice(device);
    case Disconnect:
    case Abort:
    case Down:
        QD_TRY(require(operation != Down || !device.isPrimary, "Device is held open by someone"));
        disconnectDevice(device, other, operation != Disconnect);
        if (operation == Down && QDir().rmdir(device.mountPoint()))
            g_devices.erase(key);
        break;
    case Mount:
        QD_TRY(require(acceptsWrites(device.mountPoint()), "Cannot mount"));
        writeTree(
            device.mountPoint(),
            readTree((device.disk == Disk::None ? *other : device).image() + "/fs"));
        device.isMounted = true;
        return makeDirectory(device.mountPoint() + "/lost+found");
    case Grow:
        if (role.record.isNew() && !role.isConversion)
            QD_TRY(makeDirectory(device.mountPoint() + "/data"));
        return require(flushWrites(device.mountPoint()), "I/O is suspended");
    case Release:
        return releaseDevice(device);
    case Extend:
        return extendImage(device, role.record.bytes);
    case Resize:
        QD_TRY(require(other != nullptr, "Not connected"));
        device.bytes = other->bytes = std::min(device.backingBytes, other->backingBytes);
        break;
    default: // comparisons are not modelled
        break;
    }
    return {};
}

} // namespace

void startDrbd()
{
    g_syncMounted = flushWrites;
    after(0, outside(), tickDevices);
}

bool acceptsWrites(const QString &path)
{
    const ModelDevice *device = deviceAt(path);
    if (!device || !device->isPrimary || device->isSuspended || device->isBroken)
        return false;
    const ModelDevice *other = device->link >= Link::Connected ? partnerOf(*device) : device;
    return other && (device->disk == Disk::UpToDate || other->disk == Disk::UpToDate);
}

QString mirrorOf(const QString &path)
{
    const ModelDevice *device = deviceAt(path);
    const ModelDevice *other =
        device && device->link >= Link::Connected ? partnerOf(*device) : nullptr;
    return other && other->disk == Disk::UpToDate ? world().machines[other->kernel->node].id
                                                  : QString();
}

bool flushWrites(const QString &path)
{
    if (!acceptsWrites(path))
        return false;
    ModelDevice *const device = deviceAt(path);
    for (ModelDevice *each :
         {device, device->link >= Link::Connected ? partnerOf(*device) : nullptr}) {
        if (each && each->disk == Disk::UpToDate)
            writeTree(each->image() + "/fs", readTree(device->mountPoint()));
    }
    return true;
}

void failDisk(int node, int ms)
{
    trace("FAULT: disk of " + world().machines[node].name);
    g_badDiskUntilMs.at(node) = nowMs() + ms;
    world().calmAtMs = std::max(world().calmAtMs, nowMs() + ms);
    for (auto &[key, device] : g_devices) {
        ModelDevice *const other = device.link >= Link::Connected ? partnerOf(device) : nullptr;
        if (key.first != node)
            continue;
        device.disk = Disk::None;
        if (other && other->disk == Disk::UpToDate)
            other->continueAlone();
    }
}

void cutReplication(int ms)
{
    trace("FAULT: DRBD's connections");
    g_cutUntilMs = nowMs() + ms;
    world().calmAtMs = std::max(world().calmAtMs, g_cutUntilMs);
}

} // namespace qd::opsim

namespace qd::volumes {

Task<> Drbd::check()
{
    co_return {};
}

QMap<int, Device> Drbd::devices() const
{
    QMap<int, Device> all;
    for (const auto &[key, device] : opsim::g_devices) {
        if (device.kernel == opsim::currentMachine().kernel)
            all.insert(key.second, device);
    }
    return all;
}

std::optional<os::FileSystemUsage> Drbd::figuresOf(const QString &name) const
{
    const auto *const device = opsim::deviceAt(kube::kubelet::mountPointOf(stateDirectory, name));
    return device && device->isMounted ? std::optional(opsim::g_imageFigures) : std::nullopt;
}

Task<> Drbd::perform(Operation operation, int slot, DeviceInput input) const
{
    static const QStringList names =
        QStringLiteral("- create attach connect disconnect initialize grant revoke promote resume "
                       "abort down verify extend mount release resize grow")
            .split(u' ');
    if (operation != Operation::Grant)
        co_await opsim::sleepBetween(1, 200);
    QD_CO_TRY(opsim::applyOperation(operation, slot, input.assignment.value_or(Assignment())));
    const bool isHeard = opsim::world().noteEffect(
        opsim::currentProcess(), "DRBD " + names[int(operation)] + u' ' + input.device.name);
    co_await opsim::sleepBetween(1, 200);
    co_return require(isHeard, "drbdadm was killed");
}

} // namespace qd::volumes
