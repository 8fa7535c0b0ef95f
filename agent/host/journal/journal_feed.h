// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/host/journal/journal_reader.h"

#include <QElapsedTimer>
#include <QObject>
#include <QSocketNotifier>
#include <QTimer>

namespace qd {

/// A journal as a row of pieces, each made when it is asked for: who is slow loses nothing, and
/// nothing waits in memory. Lives in the thread where journals are read, for a search may take
/// long.
class JournalFeed : public QObject {
    Q_OBJECT
public:
    JournalFeed(QString folder, JournalQuery query);

    /// Answers with opened(), once.
    void open();
    /// Answers with piece() or over(), once; when it follows, perhaps much later.
    void more();

Q_SIGNALS:
    /// Code empty: it is open.
    void opened(const qd::Error &error);
    /// Entries in the export format, and how far it has got
    /// (shared/formats/journal/export_format.h).
    void piece(const QByteArray &bytes);
    void over(const QByteArray &lastPiece);

private:
    void fill();
    void give(const QByteArray &out);

    const QString m_folder;
    const JournalQuery m_query;
    std::unique_ptr<JournalReader> m_reader;
    std::unique_ptr<QSocketNotifier> m_changes;
    std::unique_ptr<QTimer> m_look;
    QElapsedTimer m_silent; ///< since something was told
    bool m_wanted = false;
    bool m_live = false;
};

} // namespace qd
