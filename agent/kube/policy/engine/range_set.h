// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"

#include <QList>

namespace qd::policy {

using network::Ipv4;

/// A set of addresses or ports, as sorted ranges that neither overlap nor touch.
class RangeSet {
public:
    using Range = std::pair<quint32, quint32>; ///< first and last

    RangeSet() = default;
    explicit RangeSet(QList<Range> ranges);
    static RangeSet all() { return RangeSet(QList<Range>{{0, ~0U}}); }
    static RangeSet of(const network::Subnet &subnet);

    const QList<Range> &ranges() const { return m_ranges; }
    bool isEmpty() const { return m_ranges.isEmpty(); }
    bool contains(quint32 value) const;

    RangeSet operator~() const;
    RangeSet operator|(const RangeSet &other) const { return RangeSet(m_ranges + other.m_ranges); }
    RangeSet operator&(const RangeSet &other) const { return ~(~*this | ~other); }
    bool operator==(const RangeSet &) const = default;

private:
    QList<Range> m_ranges;
};

/// A CIDR or a single address. An IPv6 one gives the empty set, and invalid text gives nothing.
std::optional<RangeSet> parseCidr(const QString &text);

} // namespace qd::policy
