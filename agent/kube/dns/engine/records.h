// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/service.h"

#include <QByteArrayList>

namespace qd::kube::dns {

/// The labels of a domain name in lower case, the top-level domain first.
using Name = QByteArrayList;

/// From "web.default.svc", with or without a final dot. Empty if it is not a valid name.
Name parseName(const QString &text);
bool isAtOrBelow(const Name &name, const Name &domain);

enum class Type : quint16 {
    A = 1,
    Cname = 5,
    Soa = 6,
    Ptr = 12,
    Mx = 15,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
};

struct Record {
    Name name;
    Type type = Type::A;
    quint32 ttl = 0;
    QByteArray data; ///< the fields before the target, in wire format
    Name target;     ///< of CNAME, PTR, MX and SRV records

    bool operator==(const Record &) const = default;
};
using Records = std::vector<Record>;

/// 16-bit numbers in wire format.
QByteArray packNumbers(std::initializer_list<quint16> numbers);
QByteArray packAddress(network::Ipv4 address);

} // namespace qd::kube::dns
