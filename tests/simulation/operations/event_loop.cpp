// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/operations/event_loop.h"

#include "shared/base/random.h"
#include "tests/simulation/operations/command_log.h"
#include "tests/simulation/operations/world.h"

#include <QAbstractEventDispatcher>
#include <QCoreApplication>
#include <QThreadPool>

#include <sys/time.h>
#include <unistd.h>

namespace qd::opsim {
namespace {

constexpr qint64 kStartMs = 1'000'000;
constexpr qint64 kEpochMs = 1'800'000'000'000;
constexpr int kMaxTurnsAtOneTime = 200'000;

Process g_outside;
Process *g_current = &g_outside;
qint64 g_nowMs = kStartMs;
quint64 g_sequence = 0;
bool g_hasPosted = false;
SeededRandom g_random(0);
std::map<std::pair<qint64, quint64>, std::pair<Process *, std::function<void()>>> g_queue;

class VirtualDispatcher final : public QAbstractEventDispatcher {
public:
    bool processEvents(QEventLoop::ProcessEventsFlags) override { violated("a nested event loop"); }
    void registerSocketNotifier(QSocketNotifier *) override {}
    void unregisterSocketNotifier(QSocketNotifier *) override {}
    void registerTimer(int id, qint64 intervalMs, Qt::TimerType, QObject *object) override
    {
        m_timers[id] = {object, {g_nowMs + intervalMs, g_sequence + 1}};
        after(intervalMs, *g_current, [this, id, intervalMs, object, serial = g_sequence + 1] {
            if (const auto timer = m_timers.find(id);
                timer == m_timers.end() || timer->second.place.second != serial)
                return; // it was stopped while its process was paused
            registerTimer(id, intervalMs, Qt::PreciseTimer, object);
            QTimerEvent event(id);
            QCoreApplication::sendEvent(object, &event);
        });
    }
    bool unregisterTimer(int id) override
    {
        const auto timer = m_timers.extract(id);
        if (timer)
            g_queue.erase(timer.mapped().place);
        return !timer.empty();
    }
    bool unregisterTimers(QObject *object) override
    {
        return std::erase_if(m_timers, [object](const auto &each) {
                   return each.second.object == object;
               }) > 0;
    }
    QList<TimerInfo> registeredTimers(QObject *) const override { return {}; }
    int remainingTime(int id) override
    {
        return int(std::max<qint64>(m_timers.at(id).place.first - g_nowMs, 0));
    }
    void wakeUp() override { g_hasPosted = true; }
    void interrupt() override {}

private:
    struct Timer {
        QObject *object;
        std::pair<qint64, quint64> place;
    };
    std::unordered_map<int, Timer> m_timers;
};

qint64 wallClockMs()
{
    return kEpochMs + g_nowMs + g_current->clockErrorMs;
}

/// A pool's work keeps its order.
void startWork(const QThreadPool *pool, const std::function<void()> &work)
{
    static QHash<const QThreadPool *, qint64> busyUntilMs;
    qint64 &endMs = busyUntilMs[pool];
    endMs = std::max(endMs, g_nowMs + between(1, 20));
    after(endMs - g_nowMs, *g_current, [work] {
        const quint64 before = fileChanges();
        work();
        if (fileChanges() != before)
            world().noteEffect(*g_current, "changed files");
    });
}

} // namespace

void installEventLoop()
{
    QHashSeed::setDeterministicGlobalSeed();
    QCoreApplication::setEventDispatcher(new VirtualDispatcher);
}

Process &outside()
{
    return g_outside;
}

Process &currentProcess()
{
    return *g_current;
}

qint64 nowMs()
{
    return g_nowMs;
}

void after(qint64 delayMs, Process &process, std::function<void()> call)
{
    g_queue.emplace(
        std::pair(g_nowMs + delayMs, ++g_sequence), std::pair(&process, std::move(call)));
}

void advance(qint64 ms)
{
    static std::vector<std::function<void()>>
        abandoned; // destroying one would run its process's code
    const qint64 endMs = g_nowMs + ms;
    for (int turns = 0; !g_queue.empty() && g_queue.begin()->first.first <= endMs;) {
        auto next = g_queue.extract(g_queue.begin());
        if (std::exchange(g_nowMs, next.key().first) != next.key().first)
            turns = 0;
        g_current = next.mapped().first;
        if (!g_current->isAlive) {
            abandoned.push_back(std::move(next.mapped().second));
        } else if (g_current->pausedUntilMs > g_nowMs) {
            next.key().first = g_current->pausedUntilMs;
            g_queue.insert(std::move(next));
        } else {
            std::exchange(next.mapped().second, nullptr)();
            while (++turns < kMaxTurnsAtOneTime && std::exchange(g_hasPosted, false)) {
                QCoreApplication::sendPostedEvents();
                QCoreApplication::sendPostedEvents(nullptr, QEvent::DeferredDelete);
            }
            if (turns >= kMaxTurnsAtOneTime)
                violated("a busy loop");
        }
    }
    g_nowMs = endMs;
    g_current = &g_outside;
}

void reseed(quint64 seed)
{
    g_random = SeededRandom(SeededRandom(seed).next());
}

int between(int low, int high)
{
    return low + int(g_random.below(high - low + 1));
}

void trace(const QString &text)
{
    if (g_isTracing)
        printf(
            "%8.3f %c %s\n", double(g_nowMs - kStartMs) / 1000,
            g_current->node < 0 ? '-' : '1' + g_current->node, qPrintable(text));
}

void violated(const QString &what)
{
    g_isTracing = true;
    trace("violated: " + what);
    logViolation(what);
    _exit(1);
}

} // namespace qd::opsim

namespace qd {
quint64 kernelRandom()
{
    return opsim::g_random.next();
}
} // namespace qd

#if QT_VERSION < QT_VERSION_CHECK(6, 6, 0)
void QThreadPool::start(std::function<void()> work, int)
{
    qd::opsim::startWork(this, work);
}
#else
void QThreadPool::start(QRunnable *work, int)
{
    qd::opsim::startWork(this, [owned = std::shared_ptr<QRunnable>(work)] { owned->run(); });
}
#endif

int clock_gettime(clockid_t clock, timespec *now) noexcept
{
    const qint64 ms = clock == CLOCK_REALTIME ? qd::opsim::wallClockMs() : qd::opsim::nowMs();
    *now = {ms / 1000, ms % 1000 * 1'000'000};
    return 0;
}

int gettimeofday(timeval *now, void *) noexcept
{
    *now = {qd::opsim::wallClockMs() / 1000, qd::opsim::wallClockMs() % 1000 * 1000};
    return 0;
}

time_t time(time_t *copy) noexcept
{
    const time_t now = qd::opsim::wallClockMs() / 1000;
    return copy ? *copy = now : now;
}
