// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/requirements.h"

#include <limits>
#include <optional>
#include <vector>

namespace qd::fleet {

/// Machines in a row, of which the best one with room enough is found without a look at each: a
/// tournament, where each knot knows the lowest rank and the most room of those below it.
class Ranking {
public:
    static constexpr double kNobody = std::numeric_limits<double>::infinity();
    struct Standing {
        double rank = kNobody; ///< the lowest is the best
        Resources room;

        bool operator==(const Standing &) const = default;
    };
    explicit Ranking(const std::vector<Standing> &row = {});

    void set(size_t at, const Standing &standing);
    /// Of those with so much room the one with the lowest rank, of equals the first.
    std::optional<size_t> best(const Resources &needed) const;

private:
    struct Search;
    void look(size_t knot, size_t first, size_t span, Search &search) const;
    Standing sum(size_t knot) const;

    size_t m_span = 1;             ///< a power of two
    std::vector<Standing> m_knots; ///< 1 is the root, 2n and 2n+1 are below n, the row at the end
};

} // namespace qd::fleet
