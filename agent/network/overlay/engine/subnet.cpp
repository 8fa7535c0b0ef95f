// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/subnet.h"

#include <QList>

namespace qd::network {
namespace {

std::optional<quint32> parseDecimal(QStringView text, quint32 maximum)
{
    if (text.isEmpty() || text.size() > 3 || (text.size() > 1 && text.front() == u'0'))
        return std::nullopt;
    quint32 value = 0;
    for (const QChar digit : text) {
        if (digit < u'0' || digit > u'9')
            return std::nullopt;
        value = value * 10 + (digit.unicode() - u'0');
    }
    return value <= maximum ? std::optional(value) : std::nullopt;
}

} // namespace

std::optional<Ipv4> parseIpv4(QStringView text)
{
    if (text.count(u'.') != 3)
        return std::nullopt;
    Ipv4 address = 0;
    for (const QStringView part : text.split(u'.')) {
        const auto byte = parseDecimal(part, 255);
        if (!byte)
            return std::nullopt;
        address = address << 8 | *byte;
    }
    return address;
}

QString formatIpv4(Ipv4 address)
{
    return QString::asprintf(
        "%u.%u.%u.%u", address >> 24, address >> 16 & 255, address >> 8 & 255, address & 255);
}

QString Subnet::text(char separator) const
{
    return formatIpv4(address) + QLatin1Char(separator) + QString::number(length);
}

std::optional<Subnet> parseSubnet(QStringView text, char separator)
{
    const qsizetype at = text.indexOf(QLatin1Char(separator));
    if (at < 0)
        return std::nullopt;
    const auto address = parseIpv4(text.first(at));
    const auto length = parseDecimal(text.sliced(at + 1), 32);
    if (!address || !length)
        return std::nullopt;
    return Subnet{*address, int(*length)};
}

} // namespace qd::network
