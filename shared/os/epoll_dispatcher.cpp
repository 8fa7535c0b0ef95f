// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/epoll_dispatcher.h"

#include "shared/os/file_descriptor.h"
#include "shared/os/timer_queue.h"

#include <QAbstractEventDispatcher>
#include <QCoreApplication>
#include <QPointer>
#include <QSocketNotifier>
#include <QVarLengthArray>
#include <array>
#include <atomic>
#include <cstring>
#include <set>
#include <span>
#include <sys/epoll.h>
#include <sys/eventfd.h>

namespace qd::os {
namespace {

constexpr int kEventsAtOnce = 512;
constexpr useconds_t kRetryUs = 100'000;
constexpr quint64 kWakeUpToken = ~quint64(0);
/// By QSocketNotifier::Type: what to wait for, and what activates it, as in Qt.
constexpr std::array<quint32, 3> kWantedEvents{EPOLLIN, EPOLLOUT, EPOLLPRI};
constexpr std::array<quint32, 3> kActivatingEvents{
    EPOLLIN | EPOLLHUP | EPOLLERR, EPOLLOUT | EPOLLERR, EPOLLPRI | EPOLLHUP | EPOLLERR};

class EpollDispatcher final : public QAbstractEventDispatcher {
public:
    /// Also replaces the set, and with it any registration that can no longer be removed.
    bool createSet()
    {
        m_set.reset(); // first, so that this works at the limit of open files
        m_set = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
        m_changed.insert(m_changed.end(), m_alwaysReady.begin(), m_alwaysReady.end());
        m_alwaysReady.clear();
        epoll_event event{.events = EPOLLIN, .data = {.u64 = kWakeUpToken}};
        for (size_t fd = 0; fd < m_watches.size(); ++fd) {
            if (std::exchange(m_watches[fd].registered, 0) != 0)
                m_changed.push_back(int(fd));
        }
        return epoll_ctl(m_set.get(), EPOLL_CTL_ADD, m_wakeUp.get(), &event) == 0;
    }

    bool processEvents(QEventLoop::ProcessEventsFlags flags) override
    {
        m_isInterrupted = false;
        m_isWoken = false;
        Q_EMIT awake();
        QCoreApplication::sendPostedEvents();
        const bool mayWait = flags.testFlag(QEventLoop::WaitForMoreEvents) && !m_isWoken;
        if (mayWait)
            Q_EMIT aboutToBlock();
        if (m_isInterrupted)
            return false;
        const int sockets =
            flags.testFlag(QEventLoop::ExcludeSocketNotifiers) ? 0 : activateSockets(mayWait);
        const int timers = m_timers.fireDue(TimerQueue::Clock::now(), [](QObject *object, int id) {
            QTimerEvent event(id);
            QCoreApplication::sendEvent(object, &event);
        });
        return sockets + timers > 0;
    }

    void registerSocketNotifier(QSocketNotifier *notifier) override
    {
        const auto fd = size_t(notifier->socket());
        m_watches.resize(std::max(m_watches.size(), fd + 1));
        QSocketNotifier *&slot = m_watches[fd].notifiers[notifier->type()];
        if (slot != nullptr) // its descriptor was closed, and the number is used again
            stopWatching(int(fd));
        slot = notifier;
        m_changed.push_back(int(fd));
    }

    void unregisterSocketNotifier(QSocketNotifier *notifier) override
    {
        const auto fd = size_t(notifier->socket());
        if (fd >= m_watches.size() || m_watches[fd].notifiers[notifier->type()] != notifier)
            return;
        m_watches[fd].notifiers[notifier->type()] = nullptr;
        if (m_watches[fd].wanted() == 0)
            stopWatching(int(fd)); // now, because the descriptor may be closed next
        else
            m_changed.push_back(int(fd));
    }

    void registerTimer(int id, qint64 intervalMs, Qt::TimerType type, QObject *object) override
    {
        m_timers.add({id, int(intervalMs), type}, object, TimerQueue::Clock::now());
    }
    bool unregisterTimer(int id) override { return m_timers.remove(id); }
    bool unregisterTimers(QObject *object) override
    {
        const QList<TimerInfo> timers = registeredTimers(object);
        for (const TimerInfo &timer : timers)
            m_timers.remove(timer.timerId);
        return !timers.isEmpty();
    }
    QList<TimerInfo> registeredTimers(QObject *object) const override
    {
        return m_timers.timersOf(object);
    }
    int remainingTime(int id) override
    {
        return m_timers.remainingMs(id, TimerQueue::Clock::now());
    }

    /// Called for every posted event, from any thread. It makes a system call only during a wait.
    void wakeUp() override
    {
        if (!m_isWoken.exchange(true) && m_isWaiting)
            eventfd_write(m_wakeUp.get(), 1);
    }
    void interrupt() override
    {
        m_isInterrupted = true;
        wakeUp();
    }

private:
    struct Watch {
        std::array<QSocketNotifier *, 3> notifiers{};
        quint32 registered = 0; ///< the events that the kernel has
        quint32 generation = 0;

        quint32 wanted() const
        {
            quint32 events = 0;
            for (size_t type = 0; type < notifiers.size(); ++type)
                events |= notifiers[type] != nullptr ? kWantedEvents[type] : 0;
            return events;
        }
    };
    struct Activation {
        QPointer<QSocketNotifier> notifier;
        quint32 generation = 0;
    };
    using Activations = QVarLengthArray<Activation, 64>;

    void stopWatching(int fd)
    {
        Watch &watch = m_watches[size_t(fd)];
        ++watch.generation;
        m_alwaysReady.erase(fd);
        // If this fails, the descriptor is closed already. See isStale in activateSockets().
        if (std::exchange(watch.registered, 0) != 0)
            epoll_ctl(m_set.get(), EPOLL_CTL_DEL, fd, nullptr);
    }

    void applyChanges()
    {
        for (const int fd : std::exchange(m_changed, {})) {
            Watch &watch = m_watches[size_t(fd)];
            epoll_event event{
                watch.wanted(), {.u64 = quint64(watch.generation) << 32 | quint32(fd)}};
            if (event.events == watch.registered)
                continue;
            const auto control = [&](int op) {
                return epoll_ctl(m_set.get(), op, fd, &event) == 0;
            };
            if ((watch.registered != 0 && control(EPOLL_CTL_MOD)) || control(EPOLL_CTL_ADD) ||
                (errno == EEXIST && control(EPOLL_CTL_MOD)))
                watch.registered = event.events;
            else if (errno == EBADF)
                qWarning("Cannot watch the closed file descriptor %d", fd);
            else // a regular file, as with poll(); or the kernel is out of memory
                m_alwaysReady.insert(fd);
        }
    }

    void collect(int fd, quint32 events, Activations &due) const
    {
        const Watch &watch = m_watches[size_t(fd)];
        for (size_t type = 0; type < watch.notifiers.size(); ++type) {
            if (watch.notifiers[type] != nullptr && (events & kActivatingEvents[type]) != 0)
                due.append({watch.notifiers[type], watch.generation});
        }
    }

    int activateSockets(bool mayWait)
    {
        applyChanges();
        std::array<epoll_event, kEventsAtOnce> events; // NOLINT(*-member-init): the kernel fills it
        m_isWaiting = mayWait && m_alwaysReady.empty() && !m_isBroken;
        const int waitMs =
            m_isWaiting && !m_isWoken ? m_timers.waitMs(TimerQueue::Clock::now()) : 0;
        const int count = epoll_wait(m_set.get(), events.data(), kEventsAtOnce, waitMs);
        m_isWaiting = false;
        Activations due;
        bool isStale = false; // a closed descriptor stays in the set while it has a duplicate
        for (const epoll_event &event : std::span(events.data(), size_t(std::max(count, 0)))) {
            const auto fd = quint32(event.data.u64);
            if (eventfd_t ignored = 0; event.data.u64 == kWakeUpToken)
                eventfd_read(m_wakeUp.get(), &ignored);
            else if (m_watches[fd].generation == event.data.u64 >> 32)
                collect(int(fd), event.events, due);
            else
                isStale = true;
        }
        for (const int fd : m_alwaysReady)
            collect(fd, EPOLLIN | EPOLLOUT, due);
        m_isBroken = (isStale || m_isBroken) && !createSet();
        if (m_isBroken) { // the kernel is out of memory; timers continue meanwhile
            qCritical("Cannot replace the epoll set: %s", strerror(errno));
            usleep(kRetryUs);
        }
        const quint64 round = ++m_round;
        for (const auto &[notifier, generation] : due) {
            if (m_round != round) // a nested event loop has handled the rest
                break;
            if (!notifier || !notifier->isEnabled() ||
                m_watches[size_t(notifier->socket())].generation != generation)
                continue;
            QEvent event(QEvent::SockAct);
            QCoreApplication::sendEvent(notifier, &event);
        }
        return int(due.size());
    }

    FileDescriptor m_set;
    FileDescriptor m_wakeUp{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    std::vector<Watch> m_watches; ///< by descriptor
    std::vector<int> m_changed;
    std::set<int> m_alwaysReady;
    quint64 m_round = 0;
    bool m_isBroken = false;
    TimerQueue m_timers;
    std::atomic<bool> m_isWoken = false;
    std::atomic<bool> m_isWaiting = false;
    std::atomic<bool> m_isInterrupted = false;
};

} // namespace

bool installEpollDispatcher()
{
    auto dispatcher = std::make_unique<EpollDispatcher>();
    if (!dispatcher->createSet())
        return false;
    QCoreApplication::setEventDispatcher(dispatcher.release());
    return true;
}

} // namespace qd::os
