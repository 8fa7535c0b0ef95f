// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/library.h"
#include "shared/base/string_utils.h"

#include <QRegularExpression>
#include <arpa/inet.h>

// URLs and addresses. An address has its 4 or 16 bytes in `text`, and a CIDR its length in
// `number`.
namespace qd::kube::cel {
namespace {

enum UrlPart { Scheme = 1, Host, Hostname, Port, Path, Query };

QRegularExpressionMatch matchUrl(const QString &text)
{
    static const QRegularExpression syntax(
        R"(\A(?:([A-Za-z][-+.A-Za-z0-9]*+):|(?=/|\*\z)))"
        R"((?://(?:[^/?# ]*@)?+((?|\[([^\]/ ]*+)\]|([^/?#:\[ \\^`{|}]*+))(?::(\d*+))?)(?=[/?]|\z))"
        R"(|(?!//))(?:(/[^?#]*+)|[^?#]*+)(?:\?([^#]*+))?)");
    return syntax.match(text);
}

template <UrlPart Part>
Value partOfUrl(const Call &c)
{
    const QString text = matchUrl(c[0].text).captured(Part);
    if (Part == Path)
        return makeString(
            QString::fromLatin1(text.toUtf8().toPercentEncoding("/%!$&'()*+,;=:@[]")));
    return makeString(Part == Scheme ? text.toLower() : text);
}

Value queryOfUrl(const Call &c)
{
    const auto decode = [](QString text) {
        return QString::fromUtf8(
            QByteArray::fromPercentEncoding(text.replace(u'+', u' ').toUtf8()));
    };
    QMap<QString, QStringList> query;
    for (const QString &pair :
         matchUrl(c[0].text).captured(Query).split(u'&', Qt::SkipEmptyParts)) {
        if (c.spend(kParsingSteps) && !pair.contains(u';'))
            query[decode(pair.section(u'=', 0, 0))].append(decode(pair.section(u'=', 1)));
    }
    Collection map;
    for (auto it = query.cbegin(); it != query.cend(); ++it) {
        map.keys.push_back(makeString(it.key()));
        map.items.push_back(stringList(*it));
    }
    return makeMap(std::move(map));
}

Value urlOfString(const Call &c)
{
    if (isRequestUrl(c[0].text))
        return makeText(Tag::Url, c[0].text);
    return makeError(
        "URL parse error during conversion from string: parse " + quotedString(c[0].text) +
        ": invalid URI for request");
}

Value parseIp(const QString &text)
{
    const bool isV6 = text.contains(u':');
    QByteArray bytes(isV6 ? 16 : 4, '\0');
    if (text.contains(QChar()) ||
        inet_pton(isV6 ? AF_INET6 : AF_INET, text.toUtf8().constData(), bytes.data()) != 1)
        return makeError(
            "IP Address " + quotedString(text) + " parse error during conversion from string");
    if (bytes.startsWith(QByteArray(10, '\0') + "\xff\xff"))
        return makeError("IPv4-mapped IPv6 address " + quotedString(text) + " is not allowed");
    return makeText(Tag::Ip, QString::fromLatin1(bytes));
}

Value parseCidr(const QString &text)
{
    const qsizetype slash = text.indexOf(u'/');
    const Value address = parseIp(text.left(slash));
    const QString length = text.mid(slash + 1);
    if (address.isError() || !matchesWhole(length, R"(0|[1-9]\d{0,2})") ||
        length.toInt() > 8 * address.text.size())
        return makeError(
            "network address parse error during conversion from string: " + quotedString(text));
    return {.number = length.toInt(), .text = address.text, .tag = Tag::Cidr};
}

QString addressText(const Value &address)
{
    char buffer[INET6_ADDRSTRLEN] = {};
    const QString text = QString::fromLatin1(inet_ntop(
        address.text.size() == 4 ? AF_INET : AF_INET6, address.text.toLatin1().constData(), buffer,
        sizeof buffer));
    return address.tag == Tag::Ip ? text : text + u'/' + QString::number(int(address.number));
}

Value maskedTo(Value address, Wide length)
{
    for (QChar &byte : address.text) {
        byte = QChar(byte.unicode() & (0xff00 >> int(std::clamp<Wide>(length, 0, 8))));
        length -= 8;
    }
    return address;
}

Value rangeContains(const Value &range, const Value &other)
{
    if (other.isError())
        return other;
    return makeBool(
        (other.tag == Tag::Ip || other.number >= range.number) &&
        maskedTo(range, range.number).text == maskedTo(other, range.number).text);
}

/// Matches the address in hexadecimal: 8 digits for IPv4, and 32 for IPv6.
Value hasHexForm(const Call &c, const char *pattern)
{
    return makeBool(matchesWhole(QString::fromLatin1(c[0].text.toLatin1().toHex()), pattern));
}

Value isCanonicalIp(const Call &c)
{
    const Value address = parseIp(c[0].text);
    return address.isError() ? address : makeBool(addressText(address) == c[0].text);
}

constexpr Function kNetworkFunctions[] = {
    {"url string url", urlOfString, kParsingSteps},
    {"isURL string bool", [](const Call &c) { return makeBool(isRequestUrl(c[0].text)); },
     kParsingSteps},
    {".getScheme url string", partOfUrl<Scheme>, kParsingSteps},
    {".getHost url string", partOfUrl<Host>, kParsingSteps},
    {".getHostname url string", partOfUrl<Hostname>, kParsingSteps},
    {".getPort url string", partOfUrl<Port>, kParsingSteps},
    {".getEscapedPath url string", partOfUrl<Path>, kParsingSteps},
    {".getQuery url map:string:list:string", queryOfUrl, kParsingSteps},

    {"ip string ip", [](const Call &c) { return parseIp(c[0].text); }, kParsingSteps},
    {"isIP string bool", [](const Call &c) { return makeBool(!parseIp(c[0].text).isError()); },
     kParsingSteps},
    {"ip.isCanonical string bool", isCanonicalIp, kParsingSteps},
    {"string $ string | ip cidr", [](const Call &c) { return makeString(addressText(c[0])); }, 10},
    {".family ip int", [](const Call &c) { return makeInt(c[0].text.size() == 4 ? 4 : 6); }},
    {".isUnspecified ip bool", [](const Call &c) { return hasHexForm(c, "0+"); }, 10},
    {".isLoopback ip bool", [](const Call &c) { return hasHexForm(c, "7f.{6}|0{31}1"); }, 10},
    {".isLinkLocalMulticast ip bool",
     [](const Call &c) { return hasHexForm(c, "e00000..|ff.2.{28}"); }, 10},
    {".isLinkLocalUnicast ip bool",
     [](const Call &c) { return hasHexForm(c, "a9fe.{4}|fe[89ab].{29}"); }, 10},
    {".isGlobalUnicast ip bool",
     [](const Call &c) {
         return hasHexForm(c, "(?!0{8}|f{8}|7f|e|a9fe).{8}|(?!0{31}[01]|ff|fe[89ab]).{32}");
     },
     10},

    {"cidr string cidr", [](const Call &c) { return parseCidr(c[0].text); }, kParsingSteps},
    {"isCIDR string bool", [](const Call &c) { return makeBool(!parseCidr(c[0].text).isError()); },
     kParsingSteps},
    {".containsIP cidr ip bool; .containsCIDR cidr cidr bool",
     [](const Call &c) { return rangeContains(c[0], c[1]); }, 4},
    {".containsIP cidr string bool",
     [](const Call &c) { return rangeContains(c[0], parseIp(c[1].text)); }, kParsingSteps},
    {".containsCIDR cidr string bool",
     [](const Call &c) { return rangeContains(c[0], parseCidr(c[1].text)); }, kParsingSteps},
    {".ip cidr ip", [](const Call &c) { return makeText(Tag::Ip, c[0].text); }},
    {".masked cidr cidr", [](const Call &c) { return maskedTo(c[0], c[0].number); }},
    {".prefixLength cidr int", [](const Call &c) { return makeInt(c[0].number); }},
};

} // namespace

Functions networkFunctions()
{
    return kNetworkFunctions;
}

bool isRequestUrl(const QString &text)
{
    static const QRegularExpression forbidden(R"([\x00-\x1f\x7f]|\A[^?]*?%(?![[:xdigit:]]{2}))");
    return matchUrl(text).hasMatch() && !text.contains(forbidden);
}

} // namespace qd::kube::cel
