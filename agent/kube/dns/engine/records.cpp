// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/dns/engine/records.h"

#include <algorithm>

namespace qd::kube::dns {

Name parseName(const QString &text)
{
    constexpr qsizetype kMaxNameLength = 253;
    constexpr qsizetype kMaxLabelLength = 63;
    const QByteArray bytes = (text.endsWith(u'.') ? text.chopped(1) : text).toUtf8().toLower();
    if (bytes.size() > kMaxNameLength)
        return {};
    Name name = bytes.split('.');
    std::ranges::reverse(name);
    const auto isValid = [](const QByteArray &label) {
        return !label.isEmpty() && label.size() <= kMaxLabelLength;
    };
    return std::ranges::all_of(name, isValid) ? name : Name();
}

bool isAtOrBelow(const Name &name, const Name &domain)
{
    return name.size() >= domain.size() && std::equal(domain.begin(), domain.end(), name.begin());
}

QByteArray packNumbers(std::initializer_list<quint16> numbers)
{
    QByteArray bytes;
    for (const quint16 number : numbers)
        bytes.append(char(number >> 8)).append(char(number));
    return bytes;
}

QByteArray packAddress(network::Ipv4 address)
{
    return packNumbers({quint16(address >> 16), quint16(address)});
}

} // namespace qd::kube::dns
