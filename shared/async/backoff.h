// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

namespace qd {

/// Retry delays that start at `first` and double up to `max`.
class Backoff {
public:
    using Duration = std::chrono::milliseconds;

    constexpr Backoff(Duration first, Duration max)
        : m_first(first)
        , m_max(max)
        , m_next(first)
    {
    }

    Duration next() { return std::exchange(m_next, std::min(2 * m_next, m_max)); }
    void reset() { m_next = m_first; }

private:
    Duration m_first;
    Duration m_max;
    Duration m_next;
};

} // namespace qd
