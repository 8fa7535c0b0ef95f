// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArray>
#include <QList>
#include <QString>
#include <optional>

namespace qd::unitfile {

/// An entry of IPAddressAllow= or IPAddressDeny=.
struct IpPrefix {
    QByteArray address; ///< 4 or 16 bytes, in network order; the bits beyond `length` are zero
    int length = 0;

    bool isIpv6() const { return address.size() == 16; }
    /// "10.0.0.0/8"
    QString text() const;
    bool operator==(const IpPrefix &) const = default;
};

/// One word: an address, a prefix, or a name such as "localhost", which has a prefix of each
/// family.
std::optional<QList<IpPrefix>> parseIpPrefixes(const QString &word);

} // namespace qd::unitfile
