// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/leases/kill_timer.h"

#include <QFile>
#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <ctime>
#include <fcntl.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace qd::fleet {

namespace {

int newMoment() // what says so to the process with the timer; the value comes along
{
    return SIGRTMIN;
}

void setTimer(int timer, qint64 atMs)
{
    const qint64 ms = std::max<qint64>(atMs, 1); // 0 would switch it off
    itimerspec at{};
    at.it_value = {time_t(ms / 1000), long(ms % 1000 * 1'000'000)};
    syscall(SYS_timer_settime, timer, TIMER_ABSTIME, &at, nullptr);
}

/// The process with the timer, from fork() on, with all signals blocked: system calls alone.
[[noreturn]] void awaitEnd(int writer, qint64 atMs)
{
    if (writer > 0)
        syscall(SYS_close_range, 0U, unsigned(writer) - 1, 0U);
    syscall(SYS_close_range, unsigned(writer) + 1, UINT_MAX, 0U);
    prctl(PR_SET_NAME, "qd-kill-timer");
    // It is to end before others go on. Without the privilege it takes its turn.
    sched_param first{};
    first.sched_priority = sched_get_priority_max(SCHED_FIFO);
    syscall(SYS_sched_setscheduler, 0, SCHED_FIFO, &first);

    sigevent end{};
    end.sigev_notify = SIGEV_SIGNAL;
    end.sigev_signo = SIGKILL;
    int timer = 0;
    if (syscall(SYS_timer_create, CLOCK_BOOTTIME, &end, &timer) != 0)
        _exit(1);
    setTimer(timer, atMs);
    sigset_t news;
    sigemptyset(&news);
    sigaddset(&news, newMoment());
    for (;;) {
        siginfo_t what{};
        if (sigwaitinfo(&news, &what) > 0 && what.si_code == SI_QUEUE)
            setTimer(timer, qint64(what.si_value.sival_ptr));
    }
}

/// With its signals blocked from its first moment on.
pid_t startTimer(int writer, qint64 atMs)
{
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const pid_t out = fork();
    if (out == 0)
        awaitEnd(writer, atMs);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return out;
}

int openReader(const QByteArray &pipe)
{
    return open(pipe.constData(), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

/// Whom a reader's signal goes to belongs to the open file: each takes one of its own.
int openAim(const QByteArray &pipe, const f_owner_ex &whom)
{
    const int out = openReader(pipe);
    if (out >= 0 && fcntl(out, F_SETSIG, SIGKILL) == 0 && fcntl(out, F_SETOWN_EX, &whom) == 0)
        fcntl(out, F_SETFL, O_NONBLOCK | O_ASYNC);
    return out;
}

} // namespace

KillTimer::KillTimer(const QString &pipe, qint64 atMs)
    : m_pipe(QFile::encodeName(pipe))
    , m_atMs(atMs)
{
    mkfifo(m_pipe.constData(), 0600);
    // Opened for both, it needs nobody at the other end.
    const int writer = open(m_pipe.constData(), O_RDWR | O_CLOEXEC);
    if (writer < 0)
        return;
    m_process = startTimer(writer, atMs);
    close(writer);
}

KillTimer::~KillTimer()
{
    aimAt({});
    unlink(m_pipe.constData());
    if (isOver())
        return;
    kill(m_process, SIGKILL);
    waitpid(m_process, nullptr, 0);
}

void KillTimer::set(qint64 atMs)
{
    if (std::exchange(m_atMs, atMs) == atMs || isOver())
        return;
    sigval value{};
    value.sival_ptr = reinterpret_cast<void *>(atMs);
    sigqueue(m_process, newMoment(), value);
}

void KillTimer::aimAt(const QList<qint32> &processes)
{
    const std::vector<int> before = std::exchange(m_aims, {});
    for (const qint32 process : processes) {
        const pid_t group = getpgid(process);
        // What they start is in their groups; a group that another one made is not theirs alone.
        if (group == process)
            m_aims.push_back(openAim(m_pipe, {F_OWNER_PGRP, process}));
        else if (!processes.contains(group))
            m_aims.push_back(openAim(m_pipe, {F_OWNER_PID, process}));
    }
    for (const int aim : before) {
        fcntl(aim, F_SETFL, O_NONBLOCK); // a process that was just forked may have it open, too
        close(aim);
    }
}

bool KillTimer::isOver()
{
    if (m_process > 0 && waitpid(m_process, nullptr, WNOHANG) == m_process)
        m_process = -1;
    return m_process <= 0;
}

/// A pipe without a writer is at its end; one with a writer that says nothing has no end yet.
bool KillTimer::isSet(const QString &pipe)
{
    const int reader = openReader(QFile::encodeName(pipe));
    char byte = 0;
    const bool out = reader >= 0 && read(reader, &byte, 1) < 0 && errno == EAGAIN;
    if (reader >= 0)
        close(reader);
    return out;
}

} // namespace qd::fleet
