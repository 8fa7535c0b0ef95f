// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QAbstractEventDispatcher>
#include <chrono>
#include <functional>
#include <map>
#include <unordered_map>

namespace qd::os {

/// The timers of an event loop. Each operation takes logarithmic time.
///
/// No timer fires early. A coarse one may fire up to 5% late, so that several share a wakeup.
class TimerQueue {
public:
    using Clock = std::chrono::steady_clock;
    using Info = QAbstractEventDispatcher::TimerInfo;

    void add(const Info &info, QObject *object, Clock::time_point now);
    bool remove(int id);
    QList<Info> timersOf(const QObject *object) const;
    /// -1 for an unknown timer.
    int remainingMs(int id, Clock::time_point now) const;
    /// Until the next timer, rounded up; -1 if there is none.
    int waitMs(Clock::time_point now) const;
    /// Fires each timer that is due once, and returns their number. `fire` may add and remove
    /// timers, and may call this function again, which then skips the timer that is firing.
    int fireDue(Clock::time_point now, const std::function<void(QObject *, int)> &fire);

private:
    /// Timers with the same time fire in the order in which they were started.
    using Place = std::pair<Clock::time_point, quint64>;
    struct Timer {
        Info info;
        QObject *object = nullptr;
        Clock::time_point due;
        Place place = {};
    };

    void enqueue(Timer &timer);

    std::unordered_map<int, Timer> m_timers;
    std::unordered_multimap<const QObject *, int> m_byObject;
    std::map<Place, int> m_queue; ///< without the timers that are firing
    quint64 m_sequence = 0;
};

} // namespace qd::os
