// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/lease_keeper.h"

#include "agent/store/client/operations.h"

#include <QSet>

namespace qd::network {
namespace {

constexpr int kConflictPauseMs = 100;
constexpr int kWriteRetryMs = 2000;
/// The membership has no change notification. The check reads only memory.
constexpr int kMemberCheckMs = 5000;
/// More updates than this in the window mean that two machines overwrite each other's lease.
constexpr qsizetype kMaxUpdates = 20;
constexpr int kUpdateWindowMs = 60'000;

} // namespace

LeaseKeeper::LeaseKeeper(Setup setup)
    : m_setup(std::move(setup))
{
    m_pause.setTimerType(Qt::PreciseTimer);
    m_renewal.setTimerType(Qt::PreciseTimer);
    m_memberCheck.setTimerType(Qt::VeryCoarseTimer);
    connect(&m_memberCheck, &QTimer::timeout, this, &LeaseKeeper::forgetFormerMember);
}

Result<std::optional<Subnet>> LeaseKeeper::update(LeaseRequest request)
{
    using Kind = LeaseStep::Kind;
    const Registry &registry = m_setup.registry;
    const auto &records = registry.records();
    for (auto it = records.cbegin(); it != records.cend(); ++it) {
        if (it.key() != m_setup.machineId)
            request.avoided.append(it->record.subnet.masked());
        else if (!request.previous)
            request.previous = it->record.subnet;
    }
    if (request.avoided.isEmpty())
        m_memberCheck.stop();
    else if (!m_memberCheck.isActive())
        m_memberCheck.start(kMemberCheckMs);

    request.nowMs = m_setup.clock.monotonicMs();
    const auto step = nextLeaseStep(request, registry.leases(), m_random);
    if (!step)
        return fail(step.error().during(QStringLiteral("Cannot lease a subnet")));
    const Lease &lease = step->lease;
    const bool isHeld = step->kind == Kind::Hold || step->kind == Kind::Update;
    const auto held = isHeld ? std::optional(lease.subnet) : std::nullopt;
    if (isBusy())
        return held;

    const NodeRecord record{request.holder.publicIp, lease.subnet};
    if (step->kind == Kind::Release) {
        start(deleteLease(leaseWrite(lease)));
    } else if (step->kind == Kind::Create) {
        start(store::write(m_setup.store, leaseWrite(lease)));
    } else if (step->kind == Kind::Update) {
        if (allowsUpdate())
            start(store::write(m_setup.store, leaseWrite(lease)));
    } else if (records.value(m_setup.machineId).record != record) {
        const auto put =
            store::putRequest(Registry::recordKey(m_setup.machineId), formatNodeRecord(record));
        start(store::write(m_setup.store, put));
    } else {
        m_problem.clear();
        if (const auto expiresMs = lease.expiresMs) {
            const qint64 delayMs = *expiresMs - request.renewMarginMs - request.nowMs;
            m_renewal.start(int(std::min(delayMs, kLeaseTtlSeconds * 1000)));
        }
    }
    return held;
}

void LeaseKeeper::release()
{
    m_renewal.stop();
    m_memberCheck.stop();
    if (!isBusy() && m_setup.registry.records().contains(m_setup.machineId))
        forget(m_setup.machineId);
}

/// A decision must see the result of the previous write.
bool LeaseKeeper::isBusy() const
{
    return m_writing.isRunning() || m_pause.isActive() ||
           (m_lastWrite && !m_setup.registry.includes(*m_lastWrite));
}

bool LeaseKeeper::allowsUpdate()
{
    const qint64 now = m_setup.clock.monotonicMs();
    m_recentWritesMs.removeIf([now](qint64 time) { return time <= now - kUpdateWindowMs; });
    if (m_recentWritesMs.size() < kMaxUpdates)
        return true;
    m_problem = QStringLiteral(
        "This node's lease is repeatedly overwritten. Check that no other machine has the same "
        "public IP address or machine ID, and that no flanneld runs on this one");
    m_pause.start(kUpdateWindowMs);
    return false;
}

void LeaseKeeper::start(Task<store::Event> writes)
{
    m_writing = std::move(writes).spawn(this, [this](const Result<store::Event> &written) {
        if (written) {
            m_lastWrite = *written;
            m_problem.clear();
            if (written->action == u"compareAndSwap")
                m_recentWritesMs.append(m_setup.clock.monotonicMs());
        } else if (isLostRace(written.error())) {
            m_pause.start(kConflictPauseMs);
        } else {
            m_problem = "Cannot write the subnet lease: " + written.error().text();
            m_pause.start(kWriteRetryMs);
        }
        m_setup.due();
    });
}

store::WriteRequest LeaseKeeper::leaseWrite(const Lease &lease) const
{
    const qint64 ttl = lease.modifiedIndex == 0 || lease.expiresMs ? kLeaseTtlSeconds : 0;
    const QString key = m_setup.registry.leaseKey(lease.subnet);
    return store::ifUnchanged(
        store::putRequest(key, formatLeaseValue(lease.holder), ttl), lease.modifiedIndex);
}

/// flanneld does not understand compareAndDelete events. A renewal therefore does the comparison,
/// and keeps the lease from changing hands before the plain delete.
Task<store::Event> LeaseKeeper::deleteLease(store::WriteRequest renewal)
{
    QD_CO_TRY(co_await store::write(m_setup.store, renewal));
    const auto removal = store::deleteRequest(renewal.key);
    co_return co_await store::write(m_setup.store, removal);
}

/// Deletes the node's lease, or if there is none its record. A reservation is the operator's.
void LeaseKeeper::forget(const QString &nodeId)
{
    const Registry &registry = m_setup.registry;
    const auto &records = registry.records();
    const Registry::StoredRecord stored = records.value(nodeId);
    // A reinstalled machine has a new ID and takes over the lease of its address.
    const auto users = std::count_if(records.begin(), records.end(), [&](const auto &other) {
        return other.record == stored.record;
    });
    const auto lease = registry.leaseOf(nodeId);
    if (lease && lease->expiresMs && users == 1) {
        start(deleteLease(leaseWrite(*lease)));
        return;
    }
    auto removal = store::deleteRequest(Registry::recordKey(nodeId));
    removal.prevIndex = stored.modifiedIndex;
    start(store::write(m_setup.store, removal));
}

void LeaseKeeper::forgetFormerMember()
{
    QSet<QString> members;
    for (const control::Member &member : m_setup.membership.members()) {
        if (member.worker && member.nodeId == m_setup.machineId)
            return; // a worker does not know the other workers
        members.insert(member.nodeId);
    }
    if (isBusy() || !members.contains(m_setup.machineId))
        return;
    for (const QString &nodeId : m_setup.registry.records().keys()) {
        if (!members.contains(nodeId))
            return forget(nodeId);
    }
}

} // namespace qd::network
