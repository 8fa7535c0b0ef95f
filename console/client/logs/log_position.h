// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QMap>

namespace qd::logs {

/// Where to go on in one journal.
struct LogStart {
    QString cursor;        ///< journald's: with the entry next to this one; empty: by time
    qint64 timeUs = 0;     ///< with the first one at that time or beyond; 0 = at the journal's end
    bool included = false; ///< with the cursor's own entry
    bool operator==(const LogStart &) const = default;
};

/// Where a reading of several journals stands: a place in each, so that whoever goes on there
/// misses nothing and gets nothing twice.
struct LogPosition {
    QMap<QString, LogStart> nodes; ///< by machine id
    LogStart others;               ///< of nodes that were not heard

    LogStart of(const QString &nodeId) const { return nodes.value(nodeId, others); }
    bool isEmpty() const { return nodes.isEmpty() && others == LogStart(); }
    /// One line of text. Of one node alone it is journald's own cursor, which journalctl takes.
    QString text() const;
    /// Of a cursor of journald itself: each node goes on at that entry, or at its time.
    static Result<LogPosition> parse(const QString &text);

    bool operator==(const LogPosition &) const = default;
};

} // namespace qd::logs
