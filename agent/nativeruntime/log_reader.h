// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/journal/journal_reader.h"

#include <QSocketNotifier>
#include <QTimer>

namespace qd::nativeruntime {

/// Consecutive output of one stream.
struct LogChunk {
    QByteArray bytes;
    bool isStandardError = false;
};

/// Reverses monitor::LogFramer for one journal entry. Pure.
QByteArray unframeLine(QByteArray message, bool hasLineEnd);

/// Reads one container's output from the journal, on a thread other than the agent's.
class LogReader : public QObject {
    Q_OBJECT
public:
    /// `tail` is the number of lines from the end; negative: all.
    LogReader(QString journalDirectory, QString unit, int tail, bool follow);

    /// The container has exited, so the log ends. The journal is written asynchronously: reading
    /// waits up to `patienceMs` for the entry `exitMessage`, which follows all output.
    void expectEnd(const QString &exitMessage, int patienceMs);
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
    bool isJournalComplete();
    void advance();

    const QString m_journalDirectory;
    const QString m_unit;
    const int m_tail;
    const bool m_follow;
    Cursor m_output;
    Cursor m_exitEntry;
    QTimer m_patience{this};
    bool m_hasExited = false;
    bool m_isRequested = false;
};

} // namespace qd::nativeruntime
