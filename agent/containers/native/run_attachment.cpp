// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/run_attachment.h"

#include <QPointer>
#include <cstring>

namespace qd::nativeruntime {

RunAttachment::RunAttachment(const Instance &instance, FileDescriptor fifo, FileDescriptor input)
    : m_instance(&instance)
    , m_input(std::move(input))
    , m_fifo(std::move(fifo))
    , m_notifier(m_fifo.get(), QSocketNotifier::Read)
{
    connect(&m_notifier, &QSocketNotifier::activated, this, &RunAttachment::readFrames);
    connect(&instance, &Instance::changed, this, [this, &instance] { noteStatus(instance); });
    noteStatus(instance);
    if (m_input.isValid()) {
        std::signal(SIGPIPE, SIG_IGN); // the container may close its input
        m_inputNotifier.setSocket(m_input.get());
        connect(&m_inputNotifier, &QSocketNotifier::activated, this, &RunAttachment::flushInput);
    }
}

void RunAttachment::write(const QByteArray &bytes)
{
    m_pendingInput += bytes;
    QMetaObject::invokeMethod(this, &RunAttachment::flushInput, Qt::QueuedConnection);
}

void RunAttachment::closeInput()
{
    m_isInputClosing = true;
    write({});
}

void RunAttachment::resize(int columns, int rows)
{
    if (m_instance)
        m_instance->resizeTerminal(columns, rows);
}

void RunAttachment::flushInput()
{
    qint64 written =
        ::write(m_input.get(), m_pendingInput.constData(), size_t(m_pendingInput.size()));
    if (written < 0) // input that the container does not read is dropped
        written = errno == EAGAIN ? 0 : m_pendingInput.size();
    m_pendingInput.remove(0, written);
    m_inputNotifier.setEnabled(!m_pendingInput.isEmpty());
    if (m_isInputClosing && m_pendingInput.isEmpty() && m_input.isValid()) {
        m_input.reset();
        // Such a container does not see the end of the input. As in Kubernetes, the client
        // detaches.
        if (m_instance && m_instance->record().pod &&
            (!m_instance->record().launch.inputOnce || m_instance->record().launch.terminal))
            QTimer::singleShot(kDetachDelayMs, this, &RunAttachment::detach);
    }
    if (written > 0)
        Q_EMIT inputWritten(written);
}

void RunAttachment::detach()
{
    if (m_hasExited || std::exchange(m_hasFinished, true))
        return;
    m_notifier.setEnabled(false);
    Q_EMIT finished(std::optional<int>());
}

void RunAttachment::setPaused(bool paused)
{
    m_isPaused = paused;
    m_notifier.setEnabled(!paused && !m_hasFinished);
}

void RunAttachment::noteStatus(const Instance &instance)
{
    const monitor::Status &status = instance.status();
    const bool hasExited = status.state == monitor::Status::State::Exited;
    if (m_hasExited || (!hasExited && !instance.isRemoved()))
        return;
    m_hasExited = true;
    if (hasExited && !status.wasLost)
        m_exitCode = status.exitCode;
    m_notifier.setEnabled(!m_isPaused && !m_hasFinished);
}

void RunAttachment::readFrames()
{
    using Frame = monitor::OutputFrame;
    char bytes[64 * 1024];
    const ssize_t size = read(m_fifo.get(), bytes, sizeof bytes);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (size <= 0) { // the FIFO stays readable, so noteStatus() leads here again
        m_notifier.setEnabled(false);
        m_hasFinished = m_hasExited || !m_isComplete;
        if (m_isComplete && m_exitCode)
            Q_EMIT finished(m_exitCode);
        else if (m_hasFinished)
            Q_EMIT finished(fail(
                code::io,
                m_instance && m_instance->record().pod
                    ? QStringLiteral("Another client has attached, or the monitor has exited.")
                    : QStringLiteral("The monitor exited before the end of the output.")));
        return;
    }
    m_buffer.append(bytes, size);
    const QPointer<RunAttachment> self(this);
    constexpr qsizetype kHeaderBytes = sizeof(Frame);
    while (self && m_buffer.size() >= kHeaderBytes) {
        Frame frame{};
        std::memcpy(&frame, m_buffer.constData(), sizeof frame);
        if (m_buffer.size() < kHeaderBytes + frame.size)
            return;
        const QByteArray payload = m_buffer.sliced(kHeaderBytes, frame.size);
        m_buffer.remove(0, kHeaderBytes + frame.size);
        if (frame.kind == Frame::Kind::End)
            m_isComplete = true;
        else
            Q_EMIT output(payload, frame.kind == Frame::Kind::StandardError);
    }
}

} // namespace qd::nativeruntime
