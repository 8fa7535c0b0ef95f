// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/leases/lease_timers.h"

namespace qd::fleet {

namespace {
constexpr int kLookMs = 100;
constexpr int kAimMs = 500;
constexpr int kSoonMs = 5;
} // namespace

LeaseTimers::LeaseTimers(
    QString folder, Read read, UnitBackend &backend, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_folder(std::move(folder))
    , m_read(std::move(read))
    , m_backend(backend)
    , m_clock(clock)
    , m_soon([this] { aim(); }, kSoonMs)
{
    connect(&m_timer, &QTimer::timeout, this, &LeaseTimers::look);
    connect(&m_aimTimer, &QTimer::timeout, this, &LeaseTimers::aim);
    connect(&m_backend, &UnitBackend::stirred, &m_soon, qOverload<>(&QTimer::start));
    m_timer.start(kLookMs);
    m_aimTimer.start(kAimMs);
}

QString LeaseTimers::pipeOf(const QString &folder, const QString &unit)
{
    return folder + u'/' + unit + QStringLiteral(".lease");
}

void LeaseTimers::look()
{
    const LeaseEnds ends = m_read();
    for (auto it = m_timers.begin(); it != m_timers.end();)
        it = it->second.isOver() ? m_timers.erase(it) : std::next(it);
    for (auto &[unit, timer] : m_timers) {
        if (ends.contains(unit))
            timer.set(ends[unit].killMs);
        else // it has left in order, or the file could not be read: the timer runs out
            timer.aimAt({});
    }
    const qint64 now = m_clock.monotonicMs();
    for (auto it = ends.begin(); it != ends.end(); ++it) {
        if (now >= it->killMs || m_timers.contains(it.key()))
            continue;
        m_timers.try_emplace(it.key(), pipeOf(m_folder, it.key()), it->killMs);
        m_soon.start();
    }
}

void LeaseTimers::aim()
{
    const LeaseEnds ends = m_read();
    for (const auto &[unit, timer] : m_timers) {
        if (!ends.contains(unit))
            continue;
        m_backend.processes(unit, [this, unit = unit](const Result<QList<qint32>> &processes) {
            const auto timer = m_timers.find(unit);
            if (processes && timer != m_timers.end())
                timer->second.aimAt(*processes);
        });
    }
}

} // namespace qd::fleet
