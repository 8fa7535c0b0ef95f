// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/logs/log_merge.h"

#include <algorithm>

namespace qd::logs {

int LogMerge::addJournal()
{
    const int journal = int(m_journals.size());
    m_journals.emplace_back();
    m_empty.insert(journal);
    return journal;
}

LogMerge::Key LogMerge::keyOf(int journal) const
{
    const qint64 us = m_journals[size_t(journal)].queue.front().record.realtimeUs;
    return m_newestFirst ? Key(-us, -journal) : Key(us, journal);
}

void LogMerge::push(int journal, JournalRecord record, qint64 nowMs)
{
    Journal &to = m_journals[size_t(journal)];
    to.bytes += record.size;
    to.queue.push_back({std::move(record), nowMs});
    if (to.queue.size() > 1)
        return;
    m_heads.insert(keyOf(journal));
    m_empty.erase(journal);
}

void LogMerge::setTold(int journal, qint64 realtimeUs)
{
    m_journals[size_t(journal)].toldUs = realtimeUs;
}

void LogMerge::searched(int journal, qint64 realtimeUs)
{
    setTold(journal, realtimeUs);
}

void LogMerge::live(int journal, qint64 realtimeUs)
{
    m_journals[size_t(journal)].pace = Pace::Live;
    setTold(journal, realtimeUs);
}

void LogMerge::ended(int journal)
{
    m_journals[size_t(journal)].pace = Pace::Ended;
}

void LogMerge::away(int journal)
{
    m_journals[size_t(journal)].pace = Pace::Away;
}

void LogMerge::behind(int journal)
{
    m_journals[size_t(journal)].pace = Pace::Behind;
    m_journals[size_t(journal)].toldUs.reset();
}

bool LogMerge::mayComeBefore(const Journal &journal, qint64 realtimeUs) const
{
    if (journal.pace == Pace::Ended || journal.pace == Pace::Away)
        return false;
    if (!journal.toldUs)
        return true;
    return m_newestFirst ? realtimeUs < *journal.toldUs : realtimeUs > *journal.toldUs;
}

qint64 LogMerge::firstUs() const
{
    return std::abs(m_heads.begin()->first);
}

std::optional<LogMerge::Taken> LogMerge::take(qint64 nowMs)
{
    if (m_heads.empty())
        return std::nullopt;
    const int first = std::abs(m_heads.begin()->second);
    Journal &from = m_journals[size_t(first)];
    const Queued &head = from.queue.front();
    for (const int other : m_empty) {
        const Journal &journal = m_journals[size_t(other)];
        if (!mayComeBefore(journal, firstUs()))
            continue;
        if (journal.pace == Pace::Behind || nowMs < head.arrivedMs + kSettleMs)
            return std::nullopt;
    }
    m_heads.erase(m_heads.begin());
    Taken out{first, std::move(from.queue.front().record)};
    from.queue.pop_front();
    from.bytes -= out.record.size;
    if (from.queue.empty())
        m_empty.insert(first);
    else
        m_heads.insert(keyOf(first));
    return out;
}

std::optional<qint64> LogMerge::dueMs() const
{
    if (m_heads.empty() || !awaited().isEmpty())
        return std::nullopt;
    return m_journals[size_t(std::abs(m_heads.begin()->second))].queue.front().arrivedMs +
           kSettleMs;
}

QList<int> LogMerge::awaited() const
{
    QList<int> out;
    for (const int other : m_empty) {
        const Journal &journal = m_journals[size_t(other)];
        const bool blocks = m_heads.empty() || mayComeBefore(journal, firstUs());
        if (journal.pace == Pace::Behind && blocks)
            out.append(other);
    }
    return out;
}

bool LogMerge::isOver() const
{
    return m_heads.empty() &&
           std::all_of(m_journals.begin(), m_journals.end(), [](const Journal &journal) {
               return journal.pace == Pace::Ended || journal.pace == Pace::Away;
           });
}

} // namespace qd::logs
