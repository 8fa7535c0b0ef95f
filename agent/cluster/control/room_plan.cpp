// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/room_plan.h"

namespace qd::control {
namespace {

/// Above the kubelet's default threshold for evictions.
constexpr qint64 kMaxTrashThresholdBytes = qint64(2560) << 20;
/// Covers what work writes between two checks, and the errors of its estimate.
constexpr qint64 kMaxFloorMarginBytes = qint64(256) << 20;

qint64 storeReserveBytes(const DiskSpace &disk)
{
    return disk.freeBytes - disk.usableBytes();
}

qint64 floorBytes(const DiskSpace &disk, bool protectsTrash)
{
    if (!protectsTrash)
        return storeReserveBytes(disk);
    return trashThresholdBytes(disk) + std::min(kMaxFloorMarginBytes, disk.totalBytes / 20);
}

} // namespace

qint64 trashThresholdBytes(const DiskSpace &disk)
{
    return std::max(
        std::min(kMaxTrashThresholdBytes, disk.totalBytes / 10), storeReserveBytes(disk));
}

qint64 trashWarningBytes(const DiskSpace &disk)
{
    return trashThresholdBytes(disk) / 2 * 3;
}

qint64 RoomLedger::outstandingBytes(const DiskSpace &disk) const
{
    return std::clamp<qint64>(disk.freeBytes - projectedFreeBytes, 0, reservedBytes);
}

void RoomLedger::add(const DiskSpace &disk, qint64 bytes)
{
    Q_ASSERT(bytes >= 0);
    projectedFreeBytes = disk.freeBytes - outstandingBytes(disk) - bytes;
    reservedBytes += bytes;
}

void RoomLedger::release(qint64 bytes)
{
    Q_ASSERT(bytes >= 0 && bytes <= reservedBytes);
    reservedBytes -= bytes;
}

RoomDecision decideRoom(const RoomRequest &request)
{
    Q_ASSERT(request.bytes >= 0 && request.spareBytes >= 0);
    const DiskSpace &disk = request.disk;
    const qint64 floor = floorBytes(disk, request.protectsTrash);
    Q_ASSERT(floor >= (request.protectsTrash ? trashThresholdBytes : storeReserveBytes)(disk));
    const qint64 available = disk.freeBytes - request.ledger.outstandingBytes(disk) - floor;
    if (request.bytes <= available)
        return {RoomDecision::Grant, available};
    const bool mayFit = request.bytes <= available + request.spareBytes;
    return {mayFit ? RoomDecision::Displace : RoomDecision::Refuse, available};
}

} // namespace qd::control
