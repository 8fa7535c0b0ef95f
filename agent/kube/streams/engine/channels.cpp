// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/channels.h"

#include "shared/formats/kube/json.h"

namespace qd::kube::streams {
namespace {

constexpr quint8 kCloseChannel = 255;

} // namespace

ChannelServer::ChannelServer(const QList<Channel> &channels, bool canHalfClose, bool isBase64)
    : m_canHalfClose(canHalfClose)
    , m_isBase64(isBase64)
{
    for (quint32 number = 0; number < channels.size(); ++number) {
        const Channel &channel = channels[number];
        m_open.insert(number);
        m_events.append({StreamEvent::Type::Open, number, {}, channel.headers});
        if (channel.greeting)
            write(number, *channel.greeting);
    }
}

Result<StreamEvents> ChannelServer::receive(QByteArrayView bytes)
{
    QD_TRY_ASSIGN(messages, m_framer.receive(bytes));
    for (QByteArray message : *messages) {
        if (message.size() < 2)
            continue;
        if (m_isBase64) {
            const auto data = QByteArray::fromBase64Encoding(
                message.sliced(1), QByteArray::AbortOnBase64DecodingErrors);
            if (!data)
                return fail(code::badInput, QStringLiteral("Malformed base64 message"));
            message = char(message[0] - '0') + *data;
        }
        const bool isClose = m_canHalfClose && quint8(message[0]) == kCloseChannel;
        if (isClose && message.size() != 2)
            return fail(code::badInput, QStringLiteral("Malformed close message"));
        const quint8 channel = quint8(message[isClose ? 1 : 0]);
        if (!m_open.contains(channel))
            continue;
        if (isClose)
            m_events.append({StreamEvent::Type::Close, channel});
        else
            m_events.append({StreamEvent::Type::Data, channel, message.sliced(1)});
    }
    return std::exchange(m_events, {});
}

void ChannelServer::send(quint32 stream, QByteArrayView bytes)
{
    if (m_open.contains(stream) && !bytes.isEmpty())
        write(stream, bytes);
}

void ChannelServer::write(quint32 channel, QByteArrayView bytes)
{
    if (m_isBase64)
        m_framer.sendText(char('0' + channel) + bytes.toByteArray().toBase64());
    else
        m_framer.send(QByteArray(1, char(channel)).append(bytes));
}

void ChannelServer::close(quint32 stream)
{
    if (m_open.erase(stream) > 0 && m_open.empty())
        m_framer.close();
}

std::optional<QSize> ResizeReader::feed(QByteArrayView bytes)
{
    std::optional<QSize> size;
    for (const char byte : bytes) {
        if (m_partial.size() < kMaxMessageBytes)
            m_partial += byte;
        if (byte != '}')
            continue;
        const QJsonObject message =
            parseJsonObject(std::exchange(m_partial, {})).value_or(QJsonObject());
        if (const QSize next(message[u"Width"].toInt(), message[u"Height"].toInt());
            !next.isEmpty())
            size = next;
    }
    return size;
}

} // namespace qd::kube::streams
