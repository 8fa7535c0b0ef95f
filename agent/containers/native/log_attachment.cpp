// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/log_attachment.h"

#include <QPointer>

namespace qd::nativeruntime {
namespace {

/// The lines of an older exit are not awaited: an idle journal would seem to be behind for ever.
constexpr qint64 kMaxAwaitedExitAgeMs = 600'000;

} // namespace

LogAttachment::LogAttachment(
    const Instance &instance, const LogSelection &selection, const QString &journalDirectory,
    const Clock &clock, QThread &thread)
    : m_reader(new LogReader(journalDirectory, unitName(instance.record()), selection))
{
    m_reader->moveToThread(&thread);
    connect(m_reader, &LogReader::chunksRead, this, &LogAttachment::deliver);
    connect(m_reader, &LogReader::failed, this, [this](const Error &error) {
        Q_EMIT finished(fail(error.during(QStringLiteral("Cannot read the journal"))));
    });
    if (selection.follow) {
        connect(&instance, &Instance::changed, this, [this, &instance, &clock] {
            monitor::Status status = instance.status();
            if (instance.isRemoved())
                status = finalStatus(status, false, clock.wallUs() / 1000);
            noteStatus(status, clock);
        });
    }
    noteStatus(instance.status(), clock);
    requestMore();
}

LogAttachment::~LogAttachment()
{
    m_reader->deleteLater();
}

void LogAttachment::setPaused(bool paused)
{
    m_isPaused = paused;
    requestMore();
}

void LogAttachment::noteStatus(const monitor::Status &status, const Clock &clock)
{
    if (m_exitCode || status.state != monitor::Status::State::Exited)
        return;
    m_exitCode = status.exitCode;
    const qint64 ageMs = clock.wallUs() / 1000 - status.finishedMs;
    const bool isAwaited = !status.wasLost && ageMs < kMaxAwaitedExitAgeMs;
    const QString message =
        isAwaited ? QString::fromStdString(monitor::exitMessage(status)) : QString();
    QMetaObject::invokeMethod(m_reader, [reader = m_reader, message, exitMs = status.finishedMs] {
        reader->expectEnd(message, exitMs);
    });
}

void LogAttachment::requestMore()
{
    if (!m_isPaused && !std::exchange(m_isRequested, true))
        QMetaObject::invokeMethod(m_reader, &LogReader::readMore);
}

void LogAttachment::deliver(const QList<LogChunk> &chunks, bool isLast)
{
    const QPointer<LogAttachment> self(this);
    for (const LogChunk &chunk : chunks) {
        Q_EMIT output(chunk.bytes, chunk.isStandardError);
        if (!self)
            return;
    }
    if (isLast) {
        Q_EMIT finished(m_exitCode);
        return;
    }
    m_isRequested = false;
    requestMore();
}

} // namespace qd::nativeruntime
