// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/cloudconfig/user_data.h"

#include "shared/os/text_file.h"

#include <QJsonDocument>
#include <QJsonObject>
#include <array>
#include <zlib.h>

namespace qd::cloudconfig {

namespace {

struct AddressVariable {
    QByteArray name;
    const char *source; ///< the environment variable
    QByteArray value;
};

std::array<AddressVariable, 4> addressVariables(const NodeAddresses &addresses)
{
    return {
        {{"$private_ipv4", "COREOS_PRIVATE_IPV4", addresses.privateIpv4},
         {"$public_ipv4", "COREOS_PUBLIC_IPV4", addresses.publicIpv4},
         {"$private_ipv6", "COREOS_PRIVATE_IPV6", addresses.privateIpv6},
         {"$public_ipv6", "COREOS_PUBLIC_IPV6", addresses.publicIpv6}}};
}

/// The offset of the first use of a variable that is neither escaped nor on a comment line, or -1.
qsizetype firstUse(const QByteArray &text, const QByteArray &name)
{
    for (qsizetype at = text.indexOf(name); at >= 0; at = text.indexOf(name, at + 1)) {
        if (at > 0 && text[at - 1] == '\\')
            continue;
        const qsizetype lineStart = text.lastIndexOf('\n', at) + 1;
        if (!text.sliced(lineStart, at - lineStart).trimmed().startsWith('#'))
            return at;
        at = text.indexOf('\n', at);
        if (at < 0)
            break;
    }
    return -1;
}

bool isIgnition(const QByteArray &text)
{
    const QJsonObject object = QJsonDocument::fromJson(text).object();
    return object.contains(QLatin1String("ignitionVersion")) ||
           object.value(QLatin1String("ignition")).toObject().contains(QLatin1String("version"));
}

/// The first test also finds a config with a syntax error, so that the error can be reported.
bool isButane(const QByteArray &text)
{
    if (text.startsWith("variant:") || text.contains("\nvariant:"))
        return true;
    const auto root = readYaml(text);
    return root && child(&*root, "variant") != nullptr;
}

/// zlib's stream, ended in any case.
struct Inflation {
    Inflation() { good = inflateInit2(&stream, 16 + MAX_WBITS) == Z_OK; } // 16: gzip's frame
    ~Inflation() { inflateEnd(&stream); }
    Inflation(const Inflation &) = delete;
    Inflation &operator=(const Inflation &) = delete;
    z_stream stream{};
    bool good = false;
};

} // namespace

UserDataKind kindOf(const QByteArray &text)
{
    if (text.trimmed().isEmpty())
        return UserDataKind::Empty;
    const QByteArray first = text.left(text.indexOf('\n') < 0 ? text.size() : text.indexOf('\n'));
    if (first.startsWith("#!"))
        return UserDataKind::Script;
    QByteArray header = first;
    while (!header.isEmpty() && QByteArrayView(" \t\r").contains(header.back()))
        header.chop(1);
    if (header == "#cloud-config")
        return UserDataKind::CloudConfig;
    if (isIgnition(text))
        return UserDataKind::Ignition;
    return isButane(text) ? UserDataKind::Butane : UserDataKind::Unknown;
}

QString headerProblem(const QByteArray &text)
{
    const QString rule = QStringLiteral("must be \"#cloud-config\" or begin with \"#!\"");
    const qsizetype header = text.indexOf("#cloud-config");
    if (header < 0)
        return rule;
    const QByteArray before = text.first(header);
    if (before.trimmed() == "---")
        return rule + QStringLiteral("; remove the \"---\" before \"#cloud-config\"");
    if (!before.isEmpty())
        return rule + QStringLiteral("; remove the lines and spaces before \"#cloud-config\"");
    const bool hasNoBreakSpace = text.left(text.indexOf('\n')).contains("\xc2\xa0");
    return hasNoBreakSpace ? rule + QStringLiteral("; remove the no-break space (U+00A0)") : rule;
}

QByteArray substituted(const QByteArray &text, const NodeAddresses &addresses)
{
    QByteArray out = text;
    for (const AddressVariable &variable : addressVariables(addresses)) {
        const QByteArray before = std::exchange(out, {});
        qsizetype from = 0;
        for (qsizetype at = before.indexOf(variable.name); at >= 0;
             at = before.indexOf(variable.name, from)) {
            const bool isEscaped = at > 0 && before[at - 1] == '\\';
            out.append(before.constData() + from, at - from - (isEscaped ? 1 : 0));
            out += isEscaped ? variable.name : variable.value;
            from = at + variable.name.size();
        }
        out.append(before.constData() + from, before.size() - from);
    }
    return out;
}

QList<Finding> emptyAddressWarnings(const QByteArray &text, const NodeAddresses &addresses)
{
    QList<Finding> out;
    for (const AddressVariable &variable : addressVariables(addresses)) {
        const qsizetype at = variable.value.isEmpty() ? firstUse(text, variable.name) : -1;
        if (at >= 0)
            out.append(
                {int(text.first(at).count('\n')) + 1, Finding::Kind::Warning,
                 QStringLiteral("%1 is empty because %2 is not set")
                     .arg(QLatin1String(variable.name), QLatin1String(variable.source))});
    }
    return out;
}

Result<QByteArray> unpacked(const QByteArray &bytes, UnpackBudget *budget)
{
    if (!bytes.startsWith("\x1f\x8b"))
        return bytes;
    UnpackBudget own;
    UnpackBudget &limit = budget != nullptr ? *budget : own;
    Inflation inflation;
    z_stream &stream = inflation.stream;
    stream.next_in = reinterpret_cast<z_const Bytef *>(const_cast<char *>(bytes.constData()));
    stream.avail_in = uInt(bytes.size());
    QByteArray out;
    int result = inflation.good ? Z_OK : Z_MEM_ERROR;
    while (result == Z_OK) {
        QByteArray piece(64 * 1024, Qt::Uninitialized);
        stream.next_out = reinterpret_cast<Bytef *>(piece.data());
        stream.avail_out = uInt(piece.size());
        result = inflate(&stream, Z_NO_FLUSH);
        out += QByteArrayView(piece).first(piece.size() - qsizetype(stream.avail_out));
        limit.usedBytes += piece.size() - qsizetype(stream.avail_out);
        if (limit.usedBytes > limit.maxBytes)
            return fail(sizeLimitError(limit.maxBytes).during(QStringLiteral("gzip")));
    }
    if (result != Z_STREAM_END)
        return fail(code::corrupt, QStringLiteral("gzip: the data is corrupt or truncated"));
    return out;
}

Result<QByteArray> userDataText(const QByteArray &bytes)
{
    UnpackBudget budget{kMaxUserDataBytes};
    const auto text = unpacked(bytes, &budget);
    // A script may carry a binary payload, so it stays as it is unless it was saved with CRLF.
    if (text && text->startsWith("#!") && !text->left(text->indexOf('\n')).endsWith('\r'))
        return text;
    return text ? decodeText(*text) : text;
}

} // namespace qd::cloudconfig
