// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/range_set.h"

#include <QHostAddress>

namespace qd::policy {

RangeSet::RangeSet(QList<Range> ranges)
{
    std::sort(ranges.begin(), ranges.end());
    for (const Range &range : std::as_const(ranges)) {
        if (!m_ranges.isEmpty() && range.first <= quint64(m_ranges.last().second) + 1)
            m_ranges.last().second = std::max(m_ranges.last().second, range.second);
        else
            m_ranges.append(range);
    }
}

RangeSet RangeSet::of(const network::Subnet &subnet)
{
    const Ipv4 first = subnet.masked().address;
    return RangeSet(QList<Range>{{first, Ipv4(first + subnet.size() - 1)}});
}

bool RangeSet::contains(quint32 value) const
{
    return std::ranges::any_of(m_ranges, [value](const Range &range) {
        return range.first <= value && value <= range.second;
    });
}

RangeSet RangeSet::operator~() const
{
    RangeSet gaps;
    quint64 next = 0;
    for (const Range &range : m_ranges) {
        if (range.first > next)
            gaps.m_ranges.append({quint32(next), range.first - 1});
        next = quint64(range.second) + 1;
    }
    if (next <= ~0U)
        gaps.m_ranges.append({quint32(next), ~0U});
    return gaps;
}

std::optional<RangeSet> parseCidr(const QString &text)
{
    if (const auto subnet = network::parseSubnet(text.contains(u'/') ? text : text + "/32"))
        return RangeSet::of(*subnet);
    if (QHostAddress::parseSubnet(text).first.protocol() == QHostAddress::IPv6Protocol)
        return RangeSet();
    return std::nullopt;
}

} // namespace qd::policy
