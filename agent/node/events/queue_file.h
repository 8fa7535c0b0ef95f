// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/events/engine/segment.h"

#include <QFile>

namespace qd::events {

/// A copy on the local disk of the entries that are not in the store yet, so that they survive a
/// restart or crash of the agent. It is not synced. Errors are logged and otherwise ignored.
class QueueFile {
public:
    /// The file is created on first use. An empty path disables it.
    explicit QueueFile(const QString &path);

    DecodedSegment load();
    void append(const Entry &entry);
    void replace(const QList<Entry> &entries);
    qsizetype size() const { return m_size; }

private:
    bool open();
    void write(const QByteArray &bytes);
    void warn();

    QFile m_file;
    qsizetype m_size = 0;
    bool m_hasWarned = false;
};

} // namespace qd::events
