// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/device_plan.h"

#include "agent/store/raft/check.h"

namespace qd::volumes {
namespace {

/// After a boot, two copies that meet can tell better than the record which is newer.
constexpr qint64 kMeetingMs = 10'000;
constexpr qint64 kHandlerMs = 5'000;
constexpr qint64 kUnmountMs = 60'000;
/// A lost node whose DRBD still responds may be shutting down, and flushing its page cache.
constexpr qint64 kShutdownMs = 10'000;
constexpr qint64 kFailedDiskMs = 30'000;
constexpr qint64 kRepeatMs = 3'000;
constexpr qint64 kVerifyIntervalMs = 7 * 86'400'000LL;

class DevicePlanner {
    using enum Operation;
    using Disk = Device::Disk;
    using Link = Device::Link;

public:
    DevicePlanner(const DeviceInput &input, DeviceMemory &memory)
        : m_input(input)
        , m_memory(memory)
    {
    }

    DevicePlan run()
    {
        const QString token = m_report.request;
        m_report = {
            .id = m_record.id,
            .epoch = m_record.epoch,
            .isSuspect = m_report.isSuspect,
            .verifiedMs = m_report.verifiedMs,
            .repairedBytes = m_report.repairedBytes};
        if (!m_input.assignment || (!m_device.name.isEmpty() && m_device.name != m_role.name())) {
            retire();
        } else if (!m_device.isUp) {
            bringUp();
        } else {
            observe();
            operate(token);
        }
        if (!m_isWaiting)
            m_memory.calmMs = m_input.nowMs;
        QD_INVARIANT(
            m_report.link != ReplicaReport::Link::Mirroring ||
                (m_report.request.isEmpty() && m_plan.control != Grant),
            "a node that vouches for its peer has no way to write alone");
        QD_INVARIANT(
            m_plan.control != Promote ||
                (m_role.isPrimary && (m_hasPeer || !m_record.isPeerCurrent())),
            "no current copy is left out of a promotion");
        return m_plan;
    }

private:
    /// The first of each kind that is due wins.
    void want(Operation operation)
    {
        Operation &lane = operation >= Mount ? m_plan.files : m_plan.control;
        if (m_report.error.isEmpty())
            m_report.error = m_memory.errors.value(operation);
        if (lane == None && m_input.nowMs >= m_memory.notBeforeMs.value(operation))
            lane = operation;
    }

    bool hasWaited(qint64 ms)
    {
        m_isWaiting = true;
        return m_input.nowMs - m_memory.calmMs >= ms;
    }

    /// Suspended writes would block the unmount, and must not succeed later.
    void release()
    {
        if (m_device.isSuspended)
            want(Abort);
        want(Release);
    }

    /// The peer stays until the primary has flushed its last writes.
    void retire()
    {
        if (m_device.isPrimary)
            release();
        else if (!m_device.isPeerPrimary)
            want(Down);
    }

    /// An empty image in place of a lost one would be served, or be trusted in a failover.
    void bringUp()
    {
        if (m_input.hasImage)
            want(Attach);
        else if (m_record.isNew() || (!m_role.isPrimary && !m_record.isPeerCurrent()))
            want(Create);
        else
            m_report.error = "its image is missing";
    }

    /// DRBD goes on without a disk that fails, and cannot note that on it. So the disk may come
    /// back looking current, while the other one has later writes.
    void watchDisk()
    {
        if (m_device.disk == Disk::None && !m_memory.hasDetached) {
            m_report.isSuspect |= m_record.isPeerCurrent() || m_hasPeer;
            m_report.error = m_memory.errors[Attach] = "its disk has failed";
            m_memory.notBeforeMs[Attach] = m_input.nowMs + kFailedDiskMs;
        } else if (m_device.disk == Disk::UpToDate && (m_hasPeer || m_isDeclared)) {
            m_report.isSuspect = false;
        }
    }

    ReplicaReport::Data judgeData() const
    {
        using enum ReplicaReport::Data;
        if (m_device.disk < Disk::Outdated)
            return Incomplete;
        if (m_isDeclared) // a user has accepted what it lacks
            return Usable;
        if (m_device.disk == Disk::Outdated || m_report.isSuspect)
            return Complete;
        // A primary that can write has the newest data, whatever the store has lost.
        const bool canWrite = m_device.isPrimary && !m_device.isSuspended;
        const bool mustMeet = m_record.isUncertain() && !canWrite;
        const bool mayMeet = m_device.disk == Disk::Consistent && m_record.isPeerCurrent() &&
                             m_input.nowMs < m_memory.attachedMs + kMeetingMs;
        return m_hasPeer || !(mustMeet || mayMeet) ? Usable : Complete;
    }

    ReplicaReport::Link judgeLink() const
    {
        if (!m_isConnected)
            return m_device.isSplit && !m_role.isPrimary ? ReplicaReport::Link::Diverged
                                                         : ReplicaReport::Link::Down;
        // With a grant, DRBD would continue alone at any moment, before the leader knows of it.
        const bool vouches = m_role.isPrimary && m_hasPeer && !m_device.hasGrant &&
                             (m_device.isPrimary || m_device.disk == Disk::UpToDate);
        return vouches ? ReplicaReport::Link::Mirroring : ReplicaReport::Link::Connected;
    }

    void observe()
    {
        const Disk disk = m_device.disk;
        watchDisk();
        m_report.data = judgeData();
        m_report.link = judgeLink();
        // Grow runs once after each mount, and completes a new file system.
        if (m_device.isMounted && disk != Disk::None &&
            (!m_record.isNew() || m_memory.fileSystemBytes > 0))
            m_report.mount = ReplicaReport::Mount::Mounted;
        // Beside a peer, a smaller image is one that the leader has found room to extend.
        if (const qint64 bytes = m_device.backingBytes;
            m_role.isPrimary && bytes > 0 &&
            (bytes > m_record.bytes || (bytes < m_record.bytes && m_record.peer.isEmpty())))
            m_report.imageBytes = bytes;
        // Both sides note a difference at once, because a failover would repair it unseen.
        if (m_device.link == Link::Verifying ||
            (m_device.link == Link::Connected && m_hasPeer && disk == Disk::UpToDate &&
             m_device.outOfSyncBytes > 0))
            m_report.repairedBytes = m_device.outOfSyncBytes;
        if (m_isConnected && m_device.link == Link::Syncing)
            m_report.syncPercent = int(std::clamp<qint64>(
                100 - m_device.outOfSyncBytes / (m_record.bytes / 100 + 1), 0, 99));
    }

    void operate(const QString &token)
    {
        // A grant covers one loss of the peer. The next one needs a new decision of the leader.
        if (m_device.hasGrant && (m_hasPeer || m_record.isPeerCurrent()))
            return want(Revoke);
        // A replaced peer must get no more writes, nor be taken for the new one.
        if (m_device.link != Link::StandAlone && m_device.endpoints != m_role.endpoints())
            return want(Disconnect);
        // A node that has lost its role or its disk must stop serving, so that the peer can start.
        if (m_device.isPrimary && (!m_role.isPrimary || m_device.disk == Disk::None)) {
            m_report.mount =
                m_report.isMounted() ? ReplicaReport::Mount::Deposed : ReplicaReport::Mount::Held;
            m_report.data = std::min(m_report.data, ReplicaReport::Data::Complete);
            return release();
        }
        if (m_device.disk == Disk::None)
            return want(Down);
        if (m_device.isPrimary)
            serve(token);
        else if (m_role.isPrimary && m_report.isUsable())
            return promote(token);
        else if (
            m_role.isPrimary && m_record.isNew() && m_isConnected &&
            m_device.disk == Disk::Inconsistent && m_device.peerDisk == Disk::Inconsistent)
            want(Initialize); // it skips the first copy, so both images must be untouched
        // A suspended primary that meets a rebooted peer completes its writes without it.
        const bool awaitsGrant = m_device.disk == Disk::Consistent && !m_role.isPrimary &&
                                 m_record.isPeerCurrent() && m_record.isMounted() &&
                                 !m_record.isUncertain();
        if (m_device.link == Link::StandAlone && m_role.canConnect() &&
            m_report.link != ReplicaReport::Link::Diverged && !awaitsGrant)
            want(Connect);
        if (m_device.backingBytes < m_record.bytes)
            want(Extend);
    }

    /// The token tells the leader's response to this request from one to an earlier request.
    void askForGrant(const QString &token)
    {
        m_report.request = token.isEmpty() ? m_input.newToken : token;
        if (m_report.request == m_record.grant && !m_record.isPeerCurrent())
            want(Grant);
    }

    /// It disconnects before it asks, so that the old primary cannot acknowledge another write.
    void promote(const QString &token)
    {
        const bool isTakeover = m_record.handover == kube::kinds::Replication::Handover::Takeover;
        if (m_hasPeer ? !m_device.isPeerPrimary : m_device.hasGrant)
            want(Promote);
        else if (
            m_hasPeer ? hasWaited(isTakeover ? kShutdownMs : kUnmountMs)
                      : m_device.link != Link::StandAlone)
            want(Disconnect);
        else if (!m_hasPeer && !m_memory.isBusy) // a running Connect could restore the link
            askForGrant(token);
    }

    void serve(const QString &token)
    {
        if (!m_hasPeer && !m_device.hasGrant && m_report.isUsable())
            askForGrant(token);
        if (m_device.isSuspended) // resuming acknowledges writes that the peer lacks
            return want(m_device.hasGrant && hasWaited(kHandlerMs) ? Resume : None);
        if (!m_device.isMounted)
            return want(Mount);
        if (m_device.isDamaged)
            m_report.error = "its file system has errors; qdctl volume move checks it";
        if (m_memory.fileSystemBytes < m_device.bytes)
            want(Grow);
        m_memory.isVerifying =
            m_device.link == Link::Verifying || (m_memory.isVerifying && m_hasPeer);
        if (!m_hasPeer || m_device.link != Link::Connected || m_memory.isBusy)
            return;
        if (m_device.bytes < m_device.backingBytes)
            want(Resize);
        compare();
    }

    /// DRBD marks the blocks that differ, and copies them from the primary when it next connects.
    void compare()
    {
        if (std::exchange(m_memory.isVerifying, false)) {
            m_report.verifiedMs = m_input.wallMs;
            m_report.repairedBytes = m_device.outOfSyncBytes;
        }
        if (m_report.verifiedMs == 0)
            m_report.verifiedMs = m_input.wallMs;
        if (m_device.outOfSyncBytes > 0 && hasWaited(kHandlerMs))
            want(Disconnect);
        else if (std::abs(m_input.wallMs - m_report.verifiedMs) >= kVerifyIntervalMs)
            want(Verify);
    }

    const DeviceInput &m_input;
    DeviceMemory &m_memory;
    const Device &m_device = m_input.device;
    const Assignment m_role = m_input.assignment.value_or(Assignment());
    const kube::kinds::Replication &m_record = m_role.record;
    ReplicaReport &m_report = m_memory.report;
    const bool m_isConnected =
        m_device.link >= Link::Connected && m_device.endpoints == m_role.endpoints();
    const bool m_hasPeer = m_isConnected && m_device.peerDisk == Disk::UpToDate;
    const bool m_isDeclared =
        m_role.isPrimary && m_record.newest == kube::kinds::Replication::Newest::Declared;
    bool m_isWaiting = false;
    DevicePlan m_plan;
};

} // namespace

void DeviceMemory::noteStart(Operation operation, qint64 nowMs)
{
    using enum Operation;
    isBusy |= operation < Mount;
    hasDetached |= operation == Abort || operation == Down || operation == Attach;
    if (operation == Grant) // each token is used once
        report.request.clear();
    if (operation == Attach)
        attachedMs = nowMs;
    if (operation == Mount)
        fileSystemBytes = 0;
}

void DeviceMemory::noteEnd(Operation operation, const Result<void> &outcome, qint64 nowMs)
{
    using enum Operation;
    constexpr qsizetype maxErrorLength = 400;
    isBusy &= operation >= Mount;
    hasDetached &= operation != Attach;
    isVerifying |= operation == Verify && outcome;
    errors[operation] = outcome ? QString() : outcome.error().text().left(maxErrorLength);
    // These two succeed even if the peer does not agree. The kubelet unmounts within moments.
    if (!outcome || operation == Connect || operation == Resize)
        notBeforeMs[operation] = nowMs + (operation == Release ? kRepeatMs / 6 : kRepeatMs);
}

DevicePlan planDevice(const DeviceInput &input, DeviceMemory &memory)
{
    return DevicePlanner(input, memory).run();
}

} // namespace qd::volumes
