// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <algorithm>
#include <map>
#include <vector>

namespace qd::kube::streams {

/// The CPU counters that earlier requests have read. They let a client that asks regularly, as an
/// autoscaler does, get the mean since its last request, without a timer on the node.
class UsageHistory {
public:
    static constexpr qint64 kMinWindowMs = 14'000;
    static constexpr qint64 kMaxWindowMs = 60'000;
    static constexpr qint64 kSpacingMs = 5'000;

    struct Reading {
        qint64 cpuUs = 0;
        qint64 timeMs = 0;
    };

    /// Records a reading. Returns the latest one that is a window older, or else `now`.
    Reading windowStart(const QString &uid, const QString &container, Reading now)
    {
        std::vector<Reading> &readings = m_readings[{uid, container}];
        if (!readings.empty() && readings.back().cpuUs > now.cpuUs) // a restart resets the counter
            readings.clear();
        std::erase_if(
            readings, [&](Reading each) { return now.timeMs - each.timeMs > kMaxWindowMs; });
        if (readings.empty() || now.timeMs - readings.back().timeMs >= kSpacingMs)
            readings.push_back(now);
        const auto start = std::find_if(readings.rbegin(), readings.rend(), [&](Reading each) {
            return now.timeMs - each.timeMs >= kMinWindowMs;
        });
        return start == readings.rend() ? now : *start;
    }

    /// Forgets the containers that are no longer read.
    void expire(qint64 nowMs)
    {
        std::erase_if(m_readings, [&](const auto &entry) {
            return nowMs - entry.second.back().timeMs > kMaxWindowMs;
        });
    }

private:
    std::map<std::pair<QString, QString>, std::vector<Reading>> m_readings;
};

} // namespace qd::kube::streams
