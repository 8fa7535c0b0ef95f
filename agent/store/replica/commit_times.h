// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/types.h"
#include "shared/base/duration_histogram.h"

#include <deque>

namespace qd::store {

/// How long a leader waits for a majority: from each entry that it proposes until that entry is
/// committed (E95: the more voters, the longer). Times are of the wall clock, in microseconds: what
/// was under way when that clock was set back is not counted.
class CommitTimes {
public:
    void proposed(raft::Index index, qint64 nowUs) { m_underWay.push_back({index, nowUs}); }
    /// All up to that index are.
    void committed(raft::Index index, qint64 nowUs)
    {
        while (!m_underWay.empty() && m_underWay.front().index <= index) {
            const qint64 took = nowUs - m_underWay.front().sinceUs;
            m_underWay.pop_front();
            if (took >= 0)
                m_times.add(took);
        }
    }
    /// It leads no more: another leader decides what becomes of what is under way.
    void lost() { m_underWay.clear(); }
    const DurationHistogram &times() const { return m_times; }

private:
    struct UnderWay {
        raft::Index index = 0;
        qint64 sinceUs = 0;
    };
    std::deque<UnderWay> m_underWay;
    DurationHistogram m_times;
};

} // namespace qd::store
