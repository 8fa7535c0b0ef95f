// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/nativeruntime/run_attachment.h"

#include <QPointer>
#include <cstring>

namespace qd::nativeruntime {

RunAttachment::RunAttachment(const Instance &instance, FileDescriptor fifo)
    : m_fifo(std::move(fifo))
    , m_notifier(m_fifo.get(), QSocketNotifier::Read)
{
    connect(&m_notifier, &QSocketNotifier::activated, this, &RunAttachment::readFrames);
    connect(&instance, &Instance::changed, this, [this, &instance] { noteStatus(instance); });
    noteStatus(instance);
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
            Q_EMIT finished(
                fail(code::io, QStringLiteral("The monitor exited before the end of the output.")));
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
