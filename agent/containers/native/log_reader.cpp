// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/log_reader.h"

#include "agent/containers/native/monitor/protocol.h"

#include <QDateTime>
#include <QTimeZone>

namespace qd::nativeruntime {
namespace {

constexpr qsizetype kLogBatchBytes = 64 * 1024;
/// How long after a container's exit its last lines may still be on their way to the journal's
/// writer. That keeps their order, but on a busy node it can be much further behind.
constexpr int kJournalDelayMs = 10'000;
constexpr int kMaxJournalChecks = 5;

/// The entries that the monitor wrote with one of these priorities.
JournalQuery monitorQuery(const QString &unit, std::initializer_list<int> priorities)
{
    JournalQuery query;
    query.matches =
        QStringList{QStringLiteral("_SYSTEMD_UNIT=") + unit, QStringLiteral("_TRANSPORT=stdout")};
    for (const int priority : priorities)
        query.matches.append(QStringLiteral("PRIORITY=%1").arg(priority));
    return query;
}

} // namespace

QByteArray logTimestamp(qint64 us)
{
    const QDateTime time = QDateTime::fromSecsSinceEpoch(us / 1'000'000, QTimeZone::utc());
    return time.toString(u"yyyy-MM-ddTHH:mm:ss.").toLatin1() +
           QByteArray::number(us % 1'000'000).rightJustified(6, '0') + "000Z ";
}

QByteArray unframeLine(QByteArray message, bool hasLineEnd)
{
    const QByteArrayView guard(monitor::kLineGuard.data(), qsizetype(monitor::kLineGuard.size()));
    if (message.endsWith(guard))
        message.chop(guard.size());
    if (hasLineEnd)
        message.append('\n');
    return message;
}

LogReader::LogReader(QString journalDirectory, QString unit, const LogSelection &selection)
    : m_journalDirectory(std::move(journalDirectory))
    , m_unit(std::move(unit))
    , m_selection(selection)
{
    connect(&m_patience, &QTimer::timeout, this, &LogReader::checkOnJournal);
}

void LogReader::expectEnd(const QString &exitMessage, qint64 exitMs)
{
    m_hasExited = true;
    m_exitMs = exitMs;
    JournalQuery query = monitorQuery(m_unit, {monitor::kMonitorPriority});
    query.matches.append(QStringLiteral("MESSAGE=") + exitMessage);
    query.follow = true;
    if (!exitMessage.isEmpty() && !hasJournalPassedExit() && open(m_exitEntry, query))
        m_patience.start(kJournalDelayMs);
    advance();
}

/// Also true for a journal that stores nothing.
bool LogReader::hasJournalPassedExit() const
{
    JournalQuery query;
    query.newestFirst = true;
    const auto reader = JournalReader::open(m_journalDirectory, query);
    return !reader || (*reader)->next() != JournalReader::Step::Entry ||
           (*reader)->seenUs() / 1000 > m_exitMs + kJournalDelayMs;
}

/// It takes two checks, because a journal that resumes after a stall gives old lines a new time.
void LogReader::checkOnJournal()
{
    if (!isJournalComplete()) {
        const bool isEntryLost = std::exchange(m_hasPassedExit, hasJournalPassedExit());
        m_isJournalBehind = !m_hasPassedExit && ++m_checks == kMaxJournalChecks;
        if (isEntryLost || m_isJournalBehind)
            m_patience.stop();
    }
    advance();
}

void LogReader::readMore()
{
    m_isRequested = true;
    advance();
}

Result<void> LogReader::open(Cursor &cursor, const JournalQuery &query)
{
    auto reader = JournalReader::open(m_journalDirectory, query);
    QD_TRY(reader);
    cursor.reader = std::move(*reader);
    cursor.changes =
        std::make_unique<QSocketNotifier>(cursor.reader->descriptor(), QSocketNotifier::Read);
    connect(cursor.changes.get(), &QSocketNotifier::activated, this, [this, &cursor] {
        cursor.reader->changed();
        advance();
    });
    return {};
}

Result<JournalQuery> LogReader::outputQuery() const
{
    JournalQuery query =
        monitorQuery(m_unit, {monitor::kStandardOutputPriority, monitor::kStandardErrorPriority});
    query.sinceUs = m_selection.sinceUs;
    JournalQuery backwards = query;
    query.follow = m_selection.follow;
    if (m_selection.tail < 0)
        return query;
    // The output starts after the newest entry that is not part of the tail.
    backwards.newestFirst = true;
    QD_TRY_ASSIGN(reader, JournalReader::open(m_journalDirectory, backwards));
    for (qint64 seen = 0; seen <= m_selection.tail;) {
        const JournalReader::Step step = (*reader)->next();
        if (step == JournalReader::Step::End)
            return query;
        seen += step == JournalReader::Step::Entry ? 1 : 0;
    }
    query.cursor = (*reader)->line().cursor;
    query.afterCursor = true;
    query.sinceUs = 0;
    return query;
}

bool LogReader::isJournalComplete()
{
    if (m_patience.isActive() && m_exitEntry.reader->next() == JournalReader::Step::Entry)
        m_patience.stop();
    return m_hasExited && !m_patience.isActive();
}

void LogReader::advance()
{
    const bool isComplete = isJournalComplete();
    if (!m_isRequested || (m_hasExited && !isComplete && !m_output.reader))
        return;
    if (!m_output.reader) {
        const auto opened =
            outputQuery().and_then([this](const auto &query) { return open(m_output, query); });
        if (!opened) {
            m_isRequested = false;
            Q_EMIT failed(opened.error());
            return;
        }
    }
    JournalReader &reader = *m_output.reader;
    if (isComplete)
        reader.changed(); // the last entries may be in a new file
    QList<LogChunk> chunks;
    auto step = JournalReader::Step::Busy;
    for (qsizetype size = 0; size < kLogBatchBytes && step != JournalReader::Step::End;) {
        // The container may have written more since the start of the tail was found.
        const bool hasWholeTail = !m_selection.follow && m_entriesRead == m_selection.tail;
        step = hasWholeTail ? JournalReader::Step::End : reader.next();
        if (step != JournalReader::Step::Entry)
            continue;
        ++m_entriesRead;
        const bool isError = reader.field("PRIORITY").toInt() == monitor::kStandardErrorPriority;
        if (chunks.isEmpty() || chunks.last().isStandardError != isError)
            chunks.append({{}, isError});
        const QByteArray line =
            unframeLine(reader.field("MESSAGE"), reader.field("_LINE_BREAK").isEmpty());
        if (m_selection.timestamps && !std::exchange(m_isInLine, !line.endsWith('\n')))
            chunks.last().bytes += logTimestamp(reader.seenUs());
        chunks.last().bytes += line;
        size += line.size();
    }
    const bool isLast =
        step == JournalReader::Step::End && (m_hasExited ? isComplete : !m_selection.follow);
    if (!isLast && chunks.isEmpty())
        return;
    m_isRequested = false;
    if (chunks.isEmpty() && m_isJournalBehind)
        Q_EMIT failed(
            {code::deadline, "it is behind, so the last lines may be missing; try again"});
    else
        Q_EMIT chunksRead(chunks, isLast && !m_isJournalBehind);
}

} // namespace qd::nativeruntime
