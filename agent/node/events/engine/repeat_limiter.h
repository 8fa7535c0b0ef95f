// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QList>
#include <QString>
#include <algorithm>

namespace qd::events {

/// Passes the first rows of a series and folds the rest into summaries, at intervals that double.
/// A series ends after kQuietMs without a row. `Row` has a member `count`.
template <class Row>
class RepeatLimiter {
public:
    static constexpr qint64 kFirstSummaryMs = 10'000;
    static constexpr qint64 kMaxSummaryMs = 3'600'000;
    static constexpr qint64 kQuietMs = 600'000;
    /// Rows of further series pass uncounted.
    static constexpr qsizetype kMaxSeries = 4'096;

    /// True if the row is among the first `burst` of its series. Otherwise it is counted.
    bool admit(const QString &key, const Row &row, int burst, qint64 nowMs)
    {
        removeEnded(nowMs);
        if (m_series.size() >= kMaxSeries && !m_series.contains(key))
            return true;
        Series &series = m_series[key];
        if (series.hasEnded(nowMs))
            series = {};
        series.lastMs = nowMs;
        if (series.passed < burst) {
            ++series.passed;
            return true;
        }
        if (series.folded++ == 0) {
            series.dueMs = nowMs + series.intervalMs;
            ++m_waiting;
        }
        series.last = row;
        return false;
    }

    bool hasFoldedRows() const { return m_waiting > 0; }

    /// The summaries that are due, or all: the last row of each series, with the count.
    QList<Row> takeSummaries(qint64 nowMs, bool all = false)
    {
        QList<Row> summaries;
        for (Series &series : m_series) {
            const bool isDue = all || nowMs >= std::min(series.dueMs, series.lastMs + kQuietMs);
            if (series.folded == 0 || !isDue)
                continue;
            summaries.append(std::exchange(series.last, {}));
            summaries.last().count = std::exchange(series.folded, 0);
            series.intervalMs = std::min(2 * series.intervalMs, kMaxSummaryMs);
            --m_waiting;
        }
        return summaries;
    }

private:
    struct Series {
        int passed = 0;
        qint64 folded = 0;
        qint64 lastMs = 0;
        qint64 dueMs = 0;
        qint64 intervalMs = kFirstSummaryMs;
        Row last;

        bool hasEnded(qint64 nowMs) const { return folded == 0 && nowMs - lastMs >= kQuietMs; }
    };

    void removeEnded(qint64 nowMs)
    {
        if (nowMs < m_nextSweepMs)
            return;
        m_nextSweepMs = nowMs + kFirstSummaryMs;
        for (auto it = m_series.begin(); it != m_series.end();)
            it = it->hasEnded(nowMs) ? m_series.erase(it) : std::next(it);
    }

    QHash<QString, Series> m_series;
    qsizetype m_waiting = 0; ///< series with folded rows
    qint64 m_nextSweepMs = 0;
};

} // namespace qd::events
