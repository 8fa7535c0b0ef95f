// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/logs/log_reading.h"

#include <deque>

namespace qd::logs {

/// What a view keeps of an entry; the rest is fetched again when somebody looks at it.
struct LogRow {
    QString nodeId;
    QString nodeName;
    QString cursor;
    qint64 realtimeUs = 0;
    int priority = 6;
    QString source; ///< "hello[4711]"
    QString unit;
    QString message; ///< its beginning, when it is long
};

/// A window over a log that is much longer: so many lines in order, and where to read on at either
/// end. What is added at one end pushes out at the other. Pure.
class LogPages {
public:
    static constexpr qsizetype kCapacity = 5'000;
    static constexpr qsizetype kLongestMessage = 4'096;

    static LogRow rowOf(const LogLine &line);

    qsizetype size() const { return qsizetype(m_rows.size()); }
    const LogRow &at(qsizetype row) const { return m_rows[size_t(row)]; }
    void clear() { m_rows.clear(); }

    /// How many must go at the other end before so many are added.
    qsizetype excess(qsizetype more) const { return qMax(qsizetype(0), size() + more - kCapacity); }
    void dropFirst(qsizetype count);
    void dropLast(qsizetype count);
    void append(const QList<LogRow> &rows);
    /// `rows` as they are shown: the oldest first.
    void prepend(const QList<LogRow> &rows);

    /// Where a reading goes on that gives the lines before the first, or after the last one.
    /// `nodes` in the order in which they are read.
    LogPosition before(const QList<LogNode> &nodes) const;
    LogPosition after(const QList<LogNode> &nodes) const;

private:
    std::deque<LogRow> m_rows;
};

} // namespace qd::logs
