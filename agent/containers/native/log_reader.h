// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/journal/journal_reader.h"

#include <QSocketNotifier>
#include <QTimer>

namespace qd::nativeruntime {

/// Consecutive output of one stream.
struct LogChunk {
    QByteArray bytes;
    bool isStandardError = false;
};

struct LogSelection {
    int tail = -1; ///< the number of lines from the end; negative: all
    bool follow = false;
    qint64 sinceUs = 0;
    bool timestamps = false; ///< each line starts with its time in RFC 3339
};

/// The time in RFC 3339 with nanoseconds, and a space.
QByteArray logTimestamp(qint64 us);
/// Reverses monitor::LogFramer for one journal entry. Pure.
QByteArray unframeLine(QByteArray message, bool hasLineEnd);

/// Reads one container's output from the journal, on a thread other than the agent's.
class LogReader : public QObject {
    Q_OBJECT
public:
    LogReader(QString journalDirectory, QString unit, const LogSelection &selection);

    /// The container has exited, so the log ends. The journal is written asynchronously, so reading
    /// waits for the entry `exitMessage`, which follows all output, unless that is empty. The entry
    /// counts as lost once the journal has reached a time well after `exitMs`. If the journal stays
    /// behind, the log ends with failed().
    void expectEnd(const QString &exitMessage, qint64 exitMs);
    /// Responds with chunksRead() or failed(), once; when following, perhaps much later.
    void readMore();

Q_SIGNALS:
    void chunksRead(const QList<qd::nativeruntime::LogChunk> &chunks, bool isLast);
    void failed(const qd::Error &error);

private:
    struct Cursor {
        std::unique_ptr<JournalReader> reader;
        std::unique_ptr<QSocketNotifier> changes;
    };

    Result<void> open(Cursor &cursor, const JournalQuery &query);
    Result<JournalQuery> outputQuery() const;
    bool hasJournalPassedExit() const;
    void checkOnJournal();
    bool isJournalComplete();
    void advance();

    const QString m_journalDirectory;
    const QString m_unit;
    const LogSelection m_selection;
    Cursor m_output;
    Cursor m_exitEntry;
    QTimer m_patience{this}; ///< runs while the exit's entry is awaited
    qint64 m_exitMs = 0;
    int m_checks = 0;
    bool m_hasPassedExit = false; ///< at the last check
    bool m_isJournalBehind = false;
    qint64 m_entriesRead = 0;
    bool m_hasExited = false;
    bool m_isInLine = false;
    bool m_isRequested = false;
};

} // namespace qd::nativeruntime
