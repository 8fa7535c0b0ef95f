// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/stop_signals.h"

#include <QSocketNotifier>
#include <csignal>
#include <sys/signalfd.h>
#include <unistd.h>

namespace qd {

namespace {

sigset_t stopSet()
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    return set;
}

} // namespace

StopSignals::StopSignals(bool restarts)
{
    sigset_t set = stopSet();
    if (restarts)
        sigaddset(&set, SIGUSR2);
    pthread_sigmask(SIG_BLOCK, &set, nullptr);
    m_fd = ::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
    m_notifier = std::make_unique<QSocketNotifier>(m_fd, QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &StopSignals::read);
}

StopSignals::~StopSignals()
{
    m_notifier.reset();
    ::close(m_fd);
}

void StopSignals::read()
{
    signalfd_siginfo info{};
    if (::read(m_fd, &info, sizeof info) != ssize_t(sizeof info))
        return;
    if (info.ssi_signo == SIGUSR2)
        return Q_EMIT asked(Restart::InPlace);
    // A second one need not wait for an order that does not come.
    const sigset_t set = stopSet();
    pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
    const bool isFromManager =
        qEnvironmentVariableIsSet("NOTIFY_SOCKET") && pid_t(info.ssi_pid) == getppid();
    Q_EMIT asked(info.ssi_signo == SIGINT && isFromManager ? Restart::ByManager : Restart::No);
}

} // namespace qd
