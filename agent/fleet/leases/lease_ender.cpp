// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/leases/lease_ender.h"

#include "shared/base/log.h"

namespace qd::fleet {

namespace {
constexpr int kLookMs = 100;
} // namespace

LeaseEnder::LeaseEnder(Read read, UnitBackend &backend, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_read(std::move(read))
    , m_backend(backend)
    , m_clock(clock)
{
    connect(&m_timer, &QTimer::timeout, this, &LeaseEnder::look);
    // An answer that was awaited never comes.
    connect(&m_backend, &UnitBackend::connectionChanged, this, [this] { m_asking = false; });
    m_timer.start(kLookMs);
}

void LeaseEnder::look()
{
    const LeaseEnds ends = m_read();
    const qint64 now = m_clock.monotonicMs();
    QStringList due;
    for (auto it = ends.begin(); it != ends.end(); ++it) {
        if (now >= it->stopMs)
            due.append(it.key());
        else
            m_stopped.remove(it.key());
    }
    if (due.isEmpty() || m_asking || !m_backend.isConnected())
        return;
    m_asking = true;
    m_backend.query(due, [this, due, now](const Result<QMap<QString, BackendState>> &states) {
        m_asking = false;
        if (!states)
            return;
        const LeaseEnds ends = m_read(); // a lease may have come meanwhile, and the unit with it
        for (const QString &unit : due) {
            const auto lease = ends.constFind(unit);
            const bool isOver = lease != ends.constEnd() && now >= lease->stopMs;
            if (isOver && states->value(unit).isAlive())
                end(unit, now >= lease->killMs);
            else
                m_stopped.remove(unit);
        }
    });
}

/// Stopped first in any case: what is only killed is started again where its file says so.
void LeaseEnder::end(const QString &unit, bool isKilled)
{
    const bool isAsked = m_stopped.contains(unit);
    if (!isAsked)
        qCWarning(lcFleet).noquote()
            << "guard: the lease of" << unit << "has expired; stopping the unit";
    m_stopped.insert(unit);
    if (!isAsked || isKilled)
        m_backend.stop(unit, ignore); // the next look tells
    if (isKilled)
        m_backend.kill(unit, ignore);
}

} // namespace qd::fleet
