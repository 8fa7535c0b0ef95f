// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/exec_input.h"

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

namespace qd::cli {
namespace {

constexpr int kSizePollMs = 250;
constexpr qsizetype kMaxUnsentBytes = 128 * 1024;

} // namespace

QSize terminalSize()
{
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO}) {
        if (const QSize size = windowSize(descriptor); !size.isEmpty())
            return size;
    }
    return {80, 24};
}

template <class Process, class Flow>
void ExecInput::attach(Process &process, Flow &flow, bool hasInput, bool hasTerminal)
{
    m_write = std::bind_front(&Process::write, &process);
    m_closeInput = std::bind_front(&Process::closeInput, &process);
    m_resize = std::bind_front(&Process::resize, &process);
    m_queued = std::bind_front(&Flow::queued, &flow);
    connect(&process, &Process::finished, this, &ExecInput::stop);
    connect(&flow, &Flow::drained, this, &ExecInput::pace);
    connect(&m_sizeTimer, &QTimer::timeout, this, &ExecInput::sendSize);
    if (hasTerminal)
        m_sizeTimer.start(kSizePollMs);
    if (hasInput)
        connect(&flow, &Flow::opened, this, [this, hasTerminal] { startReading(hasTerminal); });
}

ExecInput::ExecInput(session::ContainerStream &stream, const api::ContainerExec &request)
    : m_size(request.columns, request.rows)
{
    attach(stream, stream.bytes(), request.input, request.terminal);
}

ExecInput::ExecInput(kubeclient::Exec &exec, const kubeclient::ExecOptions &options)
{
    attach(exec, exec.stream(), options.input, options.terminal);
    if (options.terminal)
        sendSize();
}

ExecInput::~ExecInput()
{
    stop();
}

void ExecInput::startReading(bool isRaw)
{
    // If stdin was closed at the start, descriptor 0 is one of this process's own, which have
    // FD_CLOEXEC. An inherited descriptor never has it.
    if (fcntl(STDIN_FILENO, F_GETFD) != 0)
        return m_closeInput();
    if (isRaw && !m_rawMode)
        m_rawMode.emplace();
    m_notifier = std::make_unique<QSocketNotifier>(STDIN_FILENO, QSocketNotifier::Read);
    connect(m_notifier.get(), &QSocketNotifier::activated, this, &ExecInput::read);
}

void ExecInput::read()
{
    QByteArray bytes(api::kJsonLineChunkBytes, Qt::Uninitialized);
    const ssize_t size = ::read(STDIN_FILENO, bytes.data(), size_t(bytes.size()));
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (size > 0) {
        m_write(bytes.first(size));
    } else {
        m_closeInput();
        m_isStopped = true;
    }
    pace();
}

void ExecInput::pace()
{
    if (m_notifier)
        m_notifier->setEnabled(!m_isStopped && m_queued() < kMaxUnsentBytes);
}

void ExecInput::sendSize()
{
    const QSize size = terminalSize();
    if (std::exchange(m_size, size) != size)
        m_resize(size.width(), size.height());
}

void ExecInput::stop()
{
    m_isStopped = true;
    m_notifier.reset();
    m_sizeTimer.stop();
    m_rawMode.reset();
}

} // namespace qd::cli
