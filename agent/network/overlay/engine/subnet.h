// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <compare>
#include <optional>

namespace qd::network {

/// An IPv4 address in host byte order.
using Ipv4 = quint32;

/// Accepts only four decimal numbers without leading zeros.
std::optional<Ipv4> parseIpv4(QStringView text);
QString formatIpv4(Ipv4 address);

/// An address with a prefix length. The host bits are zero, except in an interface's address.
struct Subnet {
    Ipv4 address = 0;
    int length = 0;

    quint64 size() const { return quint64(1) << (32 - length); }
    Subnet masked() const { return {Ipv4(address & ~(size() - 1)), length}; }
    bool contains(Ipv4 other) const { return Subnet{other, length}.masked() == masked(); }
    bool contains(const Subnet &other) const
    {
        return other.length >= length && contains(other.address);
    }
    bool overlaps(const Subnet &other) const { return contains(other) || other.contains(*this); }
    /// The first host address, with the prefix length.
    Subnet gateway() const { return {address + 1, length}; }
    QString text(char separator = '/') const;

    // NOLINTNEXTLINE(modernize-use-nullptr): a false positive of clang-tidy 14
    auto operator<=>(const Subnet &) const = default;
};

/// Keeps the host bits.
std::optional<Subnet> parseSubnet(QStringView text, char separator = '/');

} // namespace qd::network
