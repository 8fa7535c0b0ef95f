// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/timer_queue.h"

#include <algorithm>
#include <bit>

namespace qd::os {
namespace {

using Milliseconds = std::chrono::milliseconds;

constexpr int kMaxTimerSlackMs = 256;

int millisecondsUntil(TimerQueue::Clock::time_point then, TimerQueue::Clock::time_point now)
{
    return int(std::clamp<qint64>(std::chrono::ceil<Milliseconds>(then - now).count(), 0, INT_MAX));
}

} // namespace

void TimerQueue::enqueue(Timer &timer)
{
    const int slackMs = timer.info.timerType == Qt::PreciseTimer ? 0 : timer.info.interval / 20;
    const Clock::duration grid =
        Milliseconds(std::bit_floor(unsigned(std::min(slackMs, kMaxTimerSlackMs))));
    const Clock::duration past =
        grid.count() > 0 ? timer.due.time_since_epoch() % grid : Clock::duration();
    timer.place = {past.count() > 0 ? timer.due + grid - past : timer.due, ++m_sequence};
    m_queue.emplace(timer.place, timer.info.timerId);
}

void TimerQueue::add(const Info &info, QObject *object, Clock::time_point now)
{
    const Timer timer{info, object, now + Milliseconds(info.interval)};
    enqueue(m_timers.insert_or_assign(info.timerId, timer).first->second);
    m_byObject.emplace(object, info.timerId);
}

bool TimerQueue::remove(int id)
{
    const auto timer = m_timers.extract(id);
    if (!timer)
        return false;
    m_queue.erase(timer.mapped().place);
    const auto [first, last] = m_byObject.equal_range(timer.mapped().object);
    m_byObject.erase(
        std::find_if(first, last, [id](const auto &each) { return each.second == id; }));
    return true;
}

QList<TimerQueue::Info> TimerQueue::timersOf(const QObject *object) const
{
    QList<Info> timers;
    for (auto [at, last] = m_byObject.equal_range(object); at != last; ++at)
        timers.append(m_timers.at(at->second).info);
    return timers;
}

int TimerQueue::remainingMs(int id, Clock::time_point now) const
{
    const auto timer = m_timers.find(id);
    return timer == m_timers.end() ? -1 : millisecondsUntil(timer->second.due, now);
}

int TimerQueue::waitMs(Clock::time_point now) const
{
    return m_queue.empty() ? -1 : millisecondsUntil(m_queue.begin()->first.first, now);
}

int TimerQueue::fireDue(Clock::time_point now, const std::function<void(QObject *, int)> &fire)
{
    const Place last{now, m_sequence};
    int fired = 0;
    // What is queued meanwhile is not due before `now`, and so sorts after `last`.
    for (; !m_queue.empty() && m_queue.begin()->first <= last; ++fired) {
        const int id = m_queue.extract(m_queue.begin()).mapped();
        Timer &timer = m_timers.at(id);
        const Place place = timer.place;
        const Milliseconds interval(timer.info.interval);
        timer.due = timer.due + interval > now ? timer.due + interval : now + interval;
        fire(timer.object, id);
        if (const auto same = m_timers.find(id);
            same != m_timers.end() && same->second.place == place)
            enqueue(same->second);
    }
    return fired;
}

} // namespace qd::os
