// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/journal/record.h"

#include <deque>
#include <optional>
#include <set>
#include <vector>

namespace qd::logs {

/// Brings the entries of several journals into one order of time; those of one journal keep theirs.
/// It knows which journal is behind: an entry is given out only when none that belongs before it
/// can still come. Who is away holds up nobody, and who has told all that there was only for a
/// moment, in which entries written at the same time may still arrive. No clock, no I/O.
class LogMerge {
public:
    static constexpr qint64 kSettleMs = 150;

    explicit LogMerge(bool newestFirst = false)
        : m_newestFirst(newestFirst)
    {
    }

    /// Journals have the numbers 0, 1, 2 ...; a new one is behind.
    int addJournal();
    void push(int journal, JournalRecord record, qint64 nowMs);
    /// It has nothing more before that time (backward: after it).
    void searched(int journal, qint64 realtimeUs);
    /// All that was there up to that time has come; what comes now is new.
    void live(int journal, qint64 realtimeUs);
    void ended(int journal);
    /// It does not answer, and is not waited for.
    void away(int journal);
    /// It is there, and tells what it has from where it was.
    void behind(int journal);

    struct Taken {
        int journal = 0;
        JournalRecord record;
    };
    /// The next one in order; nothing while it is not certain which that is.
    std::optional<Taken> take(qint64 nowMs);
    /// When take() will give something if nothing else comes.
    std::optional<qint64> dueMs() const;
    /// The journals that the rest waits for; while nothing is there, all that are behind.
    QList<int> awaited() const;
    qsizetype queuedBytes(int journal) const { return m_journals[size_t(journal)].bytes; }
    /// Nothing is left, and nothing can come.
    bool isOver() const;

private:
    enum class Pace { Behind, Live, Away, Ended };
    struct Queued {
        JournalRecord record;
        qint64 arrivedMs;
    };
    struct Journal {
        Pace pace = Pace::Behind;
        std::deque<Queued> queue;
        qsizetype bytes = 0;
        std::optional<qint64> toldUs; ///< nothing comes any more before it
    };
    /// What comes first, by time, then by the journal's number; backward the other way round.
    using Key = std::pair<qint64, int>;
    Key keyOf(int journal) const;
    qint64 firstUs() const; ///< of what comes first
    bool mayComeBefore(const Journal &journal, qint64 realtimeUs) const;
    void setTold(int journal, qint64 realtimeUs);

    const bool m_newestFirst;
    std::vector<Journal> m_journals;
    std::set<Key> m_heads; ///< of the journals that have something
    std::set<int> m_empty; ///< the others
};

} // namespace qd::logs
