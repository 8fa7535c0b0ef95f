// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/lease_holder.h"

#include "agent/fleet/store_freeze.h"
#include "agent/fleet/store_mirror.h"
#include "shared/base/log.h"

namespace qd::fleet {

namespace {
constexpr int kLookMs = 250;
} // namespace

LeaseHolder::LeaseHolder(
    const Setup &setup, store::StoreClient &store, const Keys &keys, LeaseGuard *guard,
    const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_setup(setup)
    , m_store(store)
    , m_keys(keys)
    , m_guard(guard)
    , m_clock(clock)
    , m_known(guard != nullptr ? guard->ends() : LeaseEnds())
    , m_leases(setup.terms)
{
    m_timer.setInterval(kLookMs);
    connect(&m_timer, &QTimer::timeout, this, &LeaseHolder::look);
}

void LeaseHolder::want(const QString &unit)
{
    if (m_leases.wants(unit))
        return;
    m_leases.want(unit, m_known.take(unit));
    m_timer.start();
    look();
}

void LeaseHolder::giveBack(const QString &unit)
{
    if (!m_leases.wants(unit))
        return;
    m_leases.drop(unit);
    (void)arm(m_leases.ends());
    if (m_leases.isEmpty())
        m_timer.stop();
    store::WriteRequest request = deleteRequest(m_keys.unitLease(unit));
    request.prevValue = m_setup.machineId.toLatin1();
    m_store.write(request, ignore); // else it runs out
}

bool LeaseHolder::allows(const QString &unit) const
{
    return !m_leases.wants(unit) || m_leases.isGranted(unit, m_clock.monotonicMs());
}

void LeaseHolder::look()
{
    const qint64 now = m_clock.monotonicMs();
    const QStringList ended = m_leases.takeLapsed(now);
    for (const QString &unit : ended) {
        qCWarning(lcFleet).noquote()
            << "the lease of" << unit
            << "could not be renewed; stopping the unit, which another node may now run";
        Q_EMIT lapsed(unit);
    }
    const QStringList all = m_leases.ends().keys();
    for (const QString &unit : all) {
        if (m_leases.isHeld(unit) && holderOf(unit) != m_setup.machineId.toLatin1())
            m_leases.doubt(unit);
    }
    const QStringList due = m_leases.takeDue(now);
    for (const QString &unit : due)
        ask(unit, now);
}

/// Who has it, as far as this machine has heard; empty: nobody.
QByteArray LeaseHolder::holderOf(const QString &unit) const
{
    const auto lease =
        m_store.getLocal(store::GetRequest{m_keys.unitLease(unit), false, false, false});
    return lease ? lease->node.value : QByteArray();
}

/// What is held is renewed and never taken anew: another machine may have had it in between.
void LeaseHolder::ask(const QString &unit, qint64 nowMs)
{
    const QByteArray self = m_setup.machineId.toLatin1();
    const QString key = m_keys.unitLease(unit);
    const QByteArray holder = holderOf(unit);
    const bool isRenewal = m_leases.isHeld(unit) || holder == self;
    if (!isRenewal && (!holder.isEmpty() || nowMs < m_notBeforeMs.value(key))) {
        m_leases.refused(unit);
        return;
    }
    const auto request = isRenewal ? refreshRequest(key, self, m_setup.terms.ttl)
                                   : store::createRequest(key, self, m_setup.terms.ttl);
    store::write(m_store, request)
        .spawn(this, [this, unit, nowMs](const Result<store::Event> &event) {
            if (!m_leases.awaits(unit, nowMs))
                return;
            if (isStorePaused(m_store, event) && m_leases.isHeld(unit))
                confirm(unit, nowMs);
            else
                answered(unit, event);
        });
}

/// A store that is out of space or frozen stops expiring keys, so the lease may still have time
/// left.
void LeaseHolder::confirm(const QString &unit, qint64 askedMs)
{
    store::quorumGet(m_store, m_keys.unitLease(unit))
        .spawn(this, [this, unit, askedMs](const Result<store::Event> &event) {
            if (m_leases.awaits(unit, askedMs))
                confirmed(unit, event);
        });
}

void LeaseHolder::confirmed(const QString &unit, const Result<store::Event> &event)
{
    if (!event)
        return answered(unit, event);
    if (event->node.value != m_setup.machineId.toLatin1())
        return answered(unit, fail(code::compareFailed, QString()));
    m_leases.refused(unit); // the next look tries to renew it again
    const auto end = m_leases.extension(unit, event->node.ttl.value_or(0), m_clock.monotonicMs());
    if (!end)
        return;
    LeaseEnds ends = m_leases.ends();
    ends.insert(unit, *end);
    if (arm(ends) && m_leases.extend(unit, *end, m_clock.monotonicMs()))
        Q_EMIT gained(unit);
}

void LeaseHolder::deferTakeovers()
{
    const qint64 now = m_clock.monotonicMs();
    m_notBeforeMs.removeIf([now](const auto &entry) { return entry.value() <= now; });
    const auto leases =
        m_store.getLocal(store::GetRequest{m_keys.unitLease({}), false, false, false});
    if (!leases)
        return;
    for (const store::Node &lease : leases->node.children) {
        if (lease.value != m_setup.machineId.toLatin1())
            m_notBeforeMs.insert(lease.key, now + m_setup.terms.part(100));
    }
}

/// The guard knows first: a lease that it has not heard of is none.
void LeaseHolder::answered(const QString &unit, const Result<store::Event> &event)
{
    if (!event &&
        (event.error().code == code::keyNotFound || event.error().code == code::compareFailed)) {
        m_leases.lost(unit);
        (void)arm(m_leases.ends());
        return;
    }
    if (!event || !arm(m_leases.ends(unit))) {
        m_leases.refused(unit);
        return;
    }
    if (m_leases.granted(unit, m_clock.monotonicMs()))
        Q_EMIT gained(unit);
}

} // namespace qd::fleet
