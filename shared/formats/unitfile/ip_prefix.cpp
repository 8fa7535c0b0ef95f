// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/unitfile/ip_prefix.h"

#include "shared/os/libc/network.h"

#include <QHash>
#include <QRegularExpression>

namespace qd::unitfile {
namespace {

std::optional<IpPrefix> parseIpPrefix(const QString &text)
{
    static const QRegularExpression form(
        QRegularExpression::anchoredPattern("([0-9A-Fa-f:.]{2,45})(?:/([0-9]{1,3}))?"));
    const QRegularExpressionMatch match = form.match(text);
    IpPrefix prefix{libc::addressBytes(match.captured(1))};
    const int bits = int(prefix.address.size()) * 8;
    prefix.length = match.hasCaptured(2) ? match.captured(2).toInt() : bits;
    if (bits == 0 || prefix.length > bits)
        return std::nullopt;

    for (int bit = prefix.length; bit < bits; ++bit)
        prefix.address[bit / 8] = char(prefix.address.at(bit / 8) & ~(0x80 >> bit % 8));
    return prefix;
}

} // namespace

QString IpPrefix::text() const
{
    return libc::addressText(address) + u'/' + QString::number(length);
}

std::optional<QList<IpPrefix>> parseIpPrefixes(const QString &word)
{
    static const QHash<QString, QStringList> names{
        {"any", {"0.0.0.0/0", "::/0"}},
        {"localhost", {"127.0.0.0/8", "::1/128"}},
        {"link-local", {"169.254.0.0/16", "fe80::/64"}},
        {"multicast", {"224.0.0.0/4", "ff00::/8"}}};
    QList<IpPrefix> prefixes;
    for (const QString &text : names.value(word, {word})) {
        const auto prefix = parseIpPrefix(text);
        if (!prefix)
            return std::nullopt;
        prefixes.append(*prefix);
    }
    return prefixes;
}

} // namespace qd::unitfile
