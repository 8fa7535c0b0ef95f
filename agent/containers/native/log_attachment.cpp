// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/log_attachment.h"

#include <QPointer>
#include <algorithm>

namespace qd::nativeruntime {
namespace {

/// How long after a container's exit its last lines may still be on their way to the journal.
constexpr qint64 kJournalDelayMs = 10'000;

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
    const qint64 patienceMs =
        status.wasLost ? 0 : std::clamp<qint64>(kJournalDelayMs - ageMs, 0, kJournalDelayMs);
    const QString message = QString::fromStdString(monitor::exitMessage(status));
    QMetaObject::invokeMethod(m_reader, [reader = m_reader, message, patienceMs] {
        reader->expectEnd(message, int(patienceMs));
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
