// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/websocket/handshake.h"

#include <QCryptographicHash>
#include <QRandomGenerator>
#include <array>

namespace qd::websocket {

namespace {

constexpr qsizetype kKeyBytes = 16;

QByteArray acceptValue(QByteArrayView key)
{
    const QByteArray salted = key.toByteArray() + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    return QCryptographicHash::hash(salted, QCryptographicHash::Sha1).toBase64();
}

QByteArray headerValue(const QByteArrayList &lines, const QByteArray &lowerCasePrefix)
{
    for (const QByteArray &line : lines) {
        if (line.toLower().startsWith(lowerCasePrefix))
            return line.sliced(lowerCasePrefix.size()).trimmed();
    }
    return {};
}

} // namespace

Result<QByteArray>
responseFields(QByteArrayView key, QByteArrayView version, QByteArrayView protocol)
{
    if (version != QByteArrayView("13"))
        return fail(code::badInput, QStringLiteral("Unsupported WebSocket version; expected 13"));
    if (QByteArray::fromBase64(key.toByteArray()).size() != kKeyBytes)
        return fail(code::badInput, QStringLiteral("Invalid Sec-WebSocket-Key"));
    QByteArray fields = "Upgrade: websocket\r\nSec-WebSocket-Accept: " + acceptValue(key) + "\r\n";
    if (!protocol.isEmpty())
        fields.append("Sec-WebSocket-Protocol: ").append(protocol).append("\r\n");
    return fields;
}

QByteArray makeKey()
{
    std::array<quint32, kKeyBytes / 4> words{};
    QRandomGenerator::system()->generate(words.begin(), words.end());
    return QByteArray(reinterpret_cast<const char *>(words.data()), kKeyBytes).toBase64();
}

QByteArray requestFields(const QByteArray &key, const QByteArrayList &protocols)
{
    QByteArray fields = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: " +
                        key + "\r\n";
    if (!protocols.isEmpty())
        fields += "Sec-WebSocket-Protocol: " + protocols.join(", ") + "\r\n";
    return fields;
}

Result<std::optional<ResponseHead>> parseResponse(const QByteArray &received, QByteArrayView key)
{
    const qsizetype end = received.indexOf("\r\n\r\n");
    if ((end < 0 ? received.size() : end) > kMaxResponseHeadBytes)
        return fail(code::limit, QStringLiteral("The HTTP response header is too large"));
    if (end < 0)
        return std::nullopt;
    const QByteArrayList lines = received.first(end).split('\n');
    const ResponseHead head{
        lines.first().split(' ').value(1).toInt(), headerValue(lines, "sec-websocket-protocol:"),
        end + 4};
    if (!received.startsWith("HTTP/1.") || head.status < 100)
        return fail(code::badInput, QStringLiteral("The response is not HTTP"));
    if (head.status == 101 && headerValue(lines, "sec-websocket-accept:") != acceptValue(key))
        return fail(code::badInput, QStringLiteral("Invalid Sec-WebSocket-Accept"));
    return head;
}

} // namespace qd::websocket
