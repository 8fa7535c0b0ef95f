// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/ranking.h"

#include <algorithm>
#include <bit>

namespace qd::fleet {

/// What is looked for, and the best so far.
struct Ranking::Search {
    Resources needed;
    double rank = kNobody;
    size_t at = 0;
};

Ranking::Ranking(const std::vector<Standing> &row)
    : m_span(std::bit_ceil(std::max<size_t>(1, row.size())))
    , m_knots(2 * m_span)
{
    std::copy(row.begin(), row.end(), m_knots.begin() + std::ptrdiff_t(m_span));
    for (size_t knot = m_span - 1; knot > 0; --knot)
        m_knots[knot] = sum(knot);
}

/// Of the two below it.
Ranking::Standing Ranking::sum(size_t knot) const
{
    const Standing &left = m_knots[2 * knot];
    const Standing &right = m_knots[2 * knot + 1];
    return {
        std::min(left.rank, right.rank),
        {std::max(left.room.memory, right.room.memory), std::max(left.room.cpu, right.room.cpu)}};
}

void Ranking::set(size_t at, const Standing &standing)
{
    size_t knot = m_span + at;
    m_knots[knot] = standing;
    for (knot /= 2; knot > 0; knot /= 2) {
        const Standing now = sum(knot);
        if (now == m_knots[knot])
            return; // nobody above sees a difference
        m_knots[knot] = now;
    }
}

std::optional<size_t> Ranking::best(const Resources &needed) const
{
    if (needed == Resources()) {
        size_t knot = 1;
        while (knot < m_span)
            knot = 2 * knot + (m_knots[2 * knot + 1].rank < m_knots[2 * knot].rank ? 1 : 0);
        return m_knots[knot].rank == kNobody ? std::nullopt : std::optional(knot - m_span);
    }
    Search search{needed};
    look(1, 0, m_span, search);
    return search.rank == kNobody ? std::nullopt : std::optional(search.at);
}

/// `first`, `span`: the part of the row below the knot.
void Ranking::look(size_t knot, size_t first, size_t span, Search &search) const
{
    const Standing &here = m_knots[knot];
    const bool better = here.rank < search.rank ||
                        (here.rank == search.rank && here.rank != kNobody && first < search.at);
    if (!better || here.room.memory < search.needed.memory || here.room.cpu < search.needed.cpu)
        return;
    if (span == 1) {
        search.rank = here.rank;
        search.at = first;
        return;
    }
    const size_t half = span / 2;
    // The better half first: then the other one is mostly out of the question.
    if (m_knots[2 * knot].rank <= m_knots[2 * knot + 1].rank) {
        look(2 * knot, first, half, search);
        look(2 * knot + 1, first + half, half, search);
    } else {
        look(2 * knot + 1, first + half, half, search);
        look(2 * knot, first, half, search);
    }
}

} // namespace qd::fleet
