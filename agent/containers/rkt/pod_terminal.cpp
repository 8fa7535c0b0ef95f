// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/pod_terminal.h"

#include "agent/containers/native/monitor/process.h"

#include <sys/ioctl.h>

namespace qd::appc {

PodTerminal::PodTerminal(bool isInteractive)
    : m_isInteractive(isInteractive)
{
    // A background job must leave its terminal alone.
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);
    if (foreground <= 0 || foreground == getpgrp())
        m_mode.emplace(isInteractive ? RawTerminal::Mode::Raw : RawTerminal::Mode::Cbreak);
}

void PodTerminal::attach(FileDescriptor input)
{
    m_appInput = std::move(input);
    monitor::setNonBlocking(m_appInput);
    copyWindowSize();
}

void PodTerminal::copyWindowSize() const
{
    if (winsize size{}; ioctl(STDIN_FILENO, TIOCGWINSZ, &size) == 0)
        ioctl(m_appInput.get(), TIOCSWINSZ, &size);
}

pollfd PodTerminal::watched() const
{
    if (!m_pending.empty() && m_appInput.isValid())
        return {m_appInput.get(), POLLOUT, 0};
    return {!m_isAtEnd && (isTerminal() || m_appInput.isValid()) ? STDIN_FILENO : -1, POLLIN, 0};
}

bool PodTerminal::advance()
{
    constexpr char escape = 0x1d;
    constexpr int sequenceMs = 1000;
    constexpr size_t chunkBytes = 4096;
    if (watched().events == POLLOUT) {
        const ssize_t size = write(m_appInput.get(), m_pending.data(), m_pending.size());
        if (size >= 0 || errno != EAGAIN) // input that the app no longer reads is dropped
            m_pending.erase(0, size < 0 ? std::string::npos : size_t(size));
        return false;
    }
    std::string typed(chunkBytes, '\0');
    typed.resize(size_t(std::max<ssize_t>(read(STDIN_FILENO, typed.data(), typed.size()), 0)));
    m_isAtEnd = typed.empty();
    if (m_isAtEnd)
        m_appInput.reset();
    if (m_isInteractive && m_pending.size() < chunkBytes)
        m_pending += typed;
    for (const char byte : isTerminal() ? typed : std::string()) {
        if (byte != escape || m_escapes == 0 || m_sinceFirstEscape.hasExpired(sequenceMs)) {
            m_escapes = 0;
            m_sinceFirstEscape.start();
        }
        if (byte == escape && ++m_escapes == 3)
            return true;
    }
    return false;
}

} // namespace qd::appc
