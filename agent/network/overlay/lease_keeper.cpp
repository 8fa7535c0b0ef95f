// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/lease_keeper.h"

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

bool isLostRace(const Error &error)
{
    // Key not found, compare failed, key exists.
    return error.code == store::etcdErrorCode(100) || error.code == store::etcdErrorCode(101) ||
           error.code == store::etcdErrorCode(105);
}

} // namespace

LeaseKeeper::LeaseKeeper(Setup setup)
    : m_setup(std::move(setup))
{
    for (QTimer *timer : {&m_pause, &m_renewal}) {
        timer->setSingleShot(true);
        timer->setTimerType(Qt::PreciseTimer);
        connect(timer, &QTimer::timeout, this, m_setup.due);
    }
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
        start(write(leaseWrite(lease)));
    } else if (step->kind == Kind::Update) {
        if (allowsUpdate())
            start(write(leaseWrite(lease)));
    } else if (records.value(m_setup.machineId).record != record) {
        store::WriteRequest put;
        put.key = Registry::recordKey(m_setup.machineId);
        put.value = formatNodeRecord(record);
        start(write(put));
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

Task<store::Event> LeaseKeeper::write(store::WriteRequest request)
{
    return fromCallback<store::Event>([&store = m_setup.store, request = std::move(request)](
                                          const auto &done) { store.write(request, done); });
}

store::WriteRequest LeaseKeeper::leaseWrite(const Lease &lease) const
{
    store::WriteRequest request;
    request.key = m_setup.registry.leaseKey(lease.subnet);
    request.value = formatLeaseValue(lease.holder);
    request.prevIndex = lease.modifiedIndex;
    if (lease.modifiedIndex == 0)
        request.prevExist = false;
    if (lease.modifiedIndex == 0 || lease.expiresMs) {
        request.ttl = kLeaseTtlSeconds;
        request.ttlGiven = true;
    }
    return request;
}

/// flanneld does not understand compareAndDelete events. A renewal therefore does the comparison,
/// and keeps the lease from changing hands before the plain delete.
Task<store::Event> LeaseKeeper::deleteLease(store::WriteRequest renewal)
{
    store::WriteRequest removal;
    removal.kind = store::WriteRequest::Kind::Delete;
    removal.key = renewal.key;
    auto renew = write(std::move(renewal));
    auto renewed = co_await renew;
    if (!renewed)
        co_return renewed;
    co_return co_await write(removal);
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
    store::WriteRequest removal;
    removal.kind = store::WriteRequest::Kind::Delete;
    removal.key = Registry::recordKey(nodeId);
    removal.prevIndex = stored.modifiedIndex;
    start(write(removal));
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
