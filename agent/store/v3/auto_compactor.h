// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QtGlobal>
#include <algorithm>
#include <deque>

namespace qd::kv {

/// etcd's --auto-compaction-* flags. At most one is set.
struct Retention {
    qint64 periodMs = 0;
    qint64 revisions = 0;
};

/// Decides when to compact. Every member observes, so that a new leader continues the schedule.
class AutoCompactor {
public:
    /// How often the revision mode compacts, as in etcd.
    static constexpr qint64 kRevisionModeMs = 300'000;

    explicit AutoCompactor(const Retention &retention)
        : m_retention(retention)
    {
    }

    /// The revision to compact to now, or 0.
    qint64 observe(qint64 nowMs, qint64 revision)
    {
        constexpr qint64 kHourMs = 3'600'000;
        const qint64 periodMs = m_retention.periodMs;
        if (periodMs <= 0 && m_retention.revisions <= 0)
            return 0;
        const qint64 stepMs = periodMs > 0 ? std::min(periodMs, kHourMs) / 10 : kRevisionModeMs;
        if (m_samples.empty() || nowMs - m_samples.back().atMs >= stepMs)
            m_samples.push_back({nowMs, revision});
        qint64 target = 0;
        while (!m_samples.empty() &&
               nowMs - m_samples.front().atMs >= (periodMs > 0 ? periodMs : stepMs)) {
            target = periodMs > 0 ? m_samples.front().revision : revision - m_retention.revisions;
            m_samples.pop_front();
        }
        return std::max<qint64>(target, 0);
    }

private:
    struct Sample {
        qint64 atMs = 0;
        qint64 revision = 0;
    };
    Retention m_retention;
    std::deque<Sample> m_samples;
};

} // namespace qd::kv
