// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/service/syntax.h"

#include <QStringList>
#include <algorithm>

namespace qd::containers {
namespace {

constexpr qsizetype kMaxQuotedLength = 100;
constexpr qsizetype kMaxPortLength = 32;

bool isAsciiAlphanumeric(QChar c)
{
    return c.unicode() < 0x80 && c.isLetterOrNumber();
}

bool isNameCharacter(QChar c)
{
    return isAsciiAlphanumeric(c) || c == u'_' || c == u'.' || c == u'-';
}

bool isControlCharacter(QChar c)
{
    return c.category() == QChar::Other_Control;
}

/// Decimal digits without a sign or a leading zero.
std::optional<int> decimalUpTo(const QString &text, int max)
{
    const int number = text.toInt();
    if (number < 0 || number > max || QString::number(number) != text)
        return std::nullopt;
    return number;
}

bool isIpv4Address(const QString &text)
{
    const QStringList octets = text.split(u'.');
    return octets.size() == 4 && std::ranges::all_of(octets, [](const QString &octet) {
               return decimalUpTo(octet, 255).has_value();
           });
}

bool isAccountName(const QString &text)
{
    return !text.isEmpty() && text.size() <= kMaxNameLength && !text.startsWith(u'-') &&
           std::ranges::all_of(text, isNameCharacter);
}

} // namespace

tl::unexpected<Error> invalidValue(const QString &what, const QString &text, const QString &problem)
{
    const QString shown =
        text.size() > kMaxQuotedLength ? text.left(kMaxQuotedLength) + u'…' : text;
    return fail(code::badInput, QStringLiteral("Invalid %1 \"%2\": %3.").arg(what, shown, problem));
}

QString PortMapping::text() const
{
    return QStringLiteral("%1:%2->%3/%4")
        .arg(
            hostAddress.isEmpty() ? QStringLiteral("0.0.0.0") : hostAddress,
            QString::number(hostPort), QString::number(containerPort), protocol);
}

Result<void> checkName(const QString &name, const QString &what)
{
    if (name.size() > kMaxNameLength)
        return invalidValue(
            what, name, QStringLiteral("it is longer than %1 characters").arg(kMaxNameLength));
    if (name.isEmpty() || !isAsciiAlphanumeric(name.front()) ||
        !std::ranges::all_of(name, isNameCharacter))
        return invalidValue(
            what, name,
            "use letters, digits, \"_\", \".\" and \"-\", starting with a letter or digit");
    return {};
}

Result<QString> parsePath(const QString &text, const QString &what)
{
    if (text.size() > kMaxPathLength)
        return invalidValue(
            what, text, QStringLiteral("it is longer than %1 characters").arg(kMaxPathLength));
    if (!text.startsWith(u'/'))
        return invalidValue(what, text, "the path must be absolute");
    if (std::ranges::any_of(text, isControlCharacter))
        return invalidValue(what, text, "it contains a control character");
    // Unlike QDir::cleanPath(), this also drops a ".." at the root.
    QStringList parts;
    for (const QString &part : text.split(u'/', Qt::SkipEmptyParts)) {
        if (part != u"." && part != u"..")
            parts.append(part);
        else if (part == u".." && !parts.isEmpty())
            parts.removeLast();
    }
    return u'/' + parts.join(u'/');
}

Result<Volume> parseVolume(const QString &text)
{
    const QStringList parts = text.size() > 3 * kMaxPathLength ? QStringList() : text.split(u':');
    if (parts.size() != 2 && parts.size() != 3)
        return invalidValue("volume", text, "expected HOST_PATH:PATH[:ro] or NAME:PATH[:ro]");
    const QString mode = parts.value(2, QStringLiteral("rw"));
    if (mode != u"ro" && mode != u"rw")
        return invalidValue("volume", text, "the mode must be ro or rw");
    const auto source = parts[0].contains(u'/')
                            ? parsePath(parts[0], "volume source")
                            : checkName(parts[0], "volume name").map([&parts] { return parts[0]; });
    QD_TRY(source);
    QD_TRY_ASSIGN(target, parsePath(parts[1], "volume target"));
    if (*target == u"/")
        return invalidValue("volume", text, "it cannot be mounted on /");
    return Volume{*source, *target, mode == u"ro"};
}

Result<PortMapping> parsePort(const QString &text)
{
    QStringList parts = text.left(kMaxPortLength).section(u'/', 0, 0).split(u':');
    if (text.size() > kMaxPortLength || parts.size() < 2 || parts.size() > 3)
        return invalidValue("port", text, "expected [ADDRESS:]HOST_PORT:PORT[/udp]");
    PortMapping mapping;
    mapping.protocol = text.contains(u'/') ? text.section(u'/', 1) : QStringLiteral("tcp");
    if (mapping.protocol != u"tcp" && mapping.protocol != u"udp")
        return invalidValue("port", text, "the protocol must be tcp or udp");
    if (parts.size() == 3) {
        const QString address = parts.takeFirst();
        if (!isIpv4Address(address))
            return invalidValue("port", text, "the address must be an IPv4 address");
        mapping.hostAddress = address == u"0.0.0.0" ? QString() : address;
    }
    mapping.hostPort = quint16(decimalUpTo(parts[0], 65535).value_or(0));
    mapping.containerPort = quint16(decimalUpTo(parts[1], 65535).value_or(0));
    if (mapping.hostPort == 0 || mapping.containerPort == 0)
        return invalidValue("port", text, "a port is a number from 1 to 65535");
    return mapping;
}

Result<EnvironmentVariable> parseEnvironment(const QString &text)
{
    const qsizetype equals = text.indexOf(u'=');
    if (equals <= 0) // the text may be a misplaced secret
        return fail(code::badInput, "Invalid environment variable: expected NAME=VALUE.");
    const QString name = text.first(equals);
    if (std::ranges::any_of(name, [](QChar c) { return c.isSpace() || isControlCharacter(c); }))
        return invalidValue(
            "environment variable", name, "the name contains a space or a control character");
    if (text.contains(QChar()))
        return invalidValue("environment variable", name, "the value contains a NUL character");
    return EnvironmentVariable{name, text.sliced(equals + 1)};
}

Result<UserSpec> parseUser(const QString &text)
{
    const UserSpec spec{text.section(u':', 0, 0), text.section(u':', 1)};
    if (!isAccountName(spec.user) || (text.contains(u':') && !isAccountName(spec.group)))
        return invalidValue("user", text, "expected USER or USER:GROUP, by name or number");
    return spec;
}

} // namespace qd::containers
