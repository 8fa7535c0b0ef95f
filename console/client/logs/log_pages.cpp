// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_pages.h"

namespace qd::logs {
namespace {

/// Each node goes on at its own row that is nearest to the edge. One that has none in the window
/// goes on at the edge's time; of entries written at the very same time those of the nodes that are
/// read first stand first.
template <class Iterator>
LogPosition
edge(Iterator from, Iterator to, const QList<LogNode> &nodes, const LogRow &outermost, bool older)
{
    LogPosition out;
    for (; from != to; ++from) {
        if (!out.nodes.contains(from->nodeId))
            out.nodes.insert(from->nodeId, {from->cursor, 0, false});
    }
    const qint64 beyond = older ? outermost.realtimeUs - 1 : outermost.realtimeUs + 1;
    bool isBefore = true; // the node stands before that of the outermost row
    for (const LogNode &node : nodes) {
        isBefore = isBefore && node.id != outermost.nodeId;
        if (!out.nodes.contains(node.id))
            out.nodes.insert(
                node.id, {{}, isBefore == older ? outermost.realtimeUs : beyond, false});
    }
    out.others.timeUs = beyond;
    return out;
}

} // namespace

LogRow LogPages::rowOf(const LogLine &line)
{
    const JournalRecord &record = line.record;
    LogRow out;
    out.nodeId = line.node.id;
    out.nodeName = line.node.name;
    out.cursor = QString::fromLatin1(record.cursor);
    out.realtimeUs = record.realtimeUs;
    out.priority = record.priority();
    out.source = QString::fromUtf8(record.identifier());
    if (const QByteArray pid = record.value("_PID"); !pid.isEmpty())
        out.source += QLatin1Char('[') + QString::fromLatin1(pid) + QLatin1Char(']');
    out.unit = QString::fromUtf8(record.unit());
    const QByteArray message = record.value("MESSAGE");
    out.message = QString::fromUtf8(message.left(kLongestMessage));
    if (message.size() > kLongestMessage)
        out.message += QChar(0x2026);
    return out;
}

void LogPages::dropFirst(qsizetype count)
{
    m_rows.erase(m_rows.begin(), m_rows.begin() + count);
}

void LogPages::dropLast(qsizetype count)
{
    m_rows.erase(m_rows.end() - count, m_rows.end());
}

void LogPages::append(const QList<LogRow> &rows)
{
    m_rows.insert(m_rows.end(), rows.begin(), rows.end());
}

void LogPages::prepend(const QList<LogRow> &rows)
{
    m_rows.insert(m_rows.begin(), rows.begin(), rows.end());
}

LogPosition LogPages::before(const QList<LogNode> &nodes) const
{
    return m_rows.empty() ? LogPosition()
                          : edge(m_rows.begin(), m_rows.end(), nodes, m_rows.front(), true);
}

LogPosition LogPages::after(const QList<LogNode> &nodes) const
{
    return m_rows.empty() ? LogPosition()
                          : edge(m_rows.rbegin(), m_rows.rend(), nodes, m_rows.back(), false);
}

} // namespace qd::logs
