// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/kube/spdy_channels.h"

#include <QtEndian>

namespace qd::kubeclient {
namespace {

// The first word of a control frame: the control bit, the version and the type.
constexpr quint32 kSynStream = 0x8003'0001;
constexpr quint32 kSynReply = 0x8003'0002;
constexpr quint32 kResetStream = 0x8003'0003;
constexpr quint32 kPing = 0x8003'0006;
// The second word of any frame: the flags and the length.
constexpr quint32 kFinFlag = 0x0100'0000;
constexpr quint32 kLengthMask = 0x00ff'ffff;
constexpr qsizetype kFrameHeadBytes = 8;

QByteArray bigEndian32(qsizetype value)
{
    QByteArray bytes(4, Qt::Uninitialized);
    qToBigEndian(quint32(value), bytes.data());
    return bytes;
}

QByteArray littleEndian16(qsizetype value)
{
    QByteArray bytes(2, Qt::Uninitialized);
    qToLittleEndian(quint16(value), bytes.data());
    return bytes;
}

QByteArray spdyFrame(quint32 head, const QByteArray &payload, quint32 flags = 0)
{
    return bigEndian32(head) + bigEndian32(flags | payload.size()) + payload;
}

/// An uncompressed block of RFC 1951. An empty one flushes the reader.
QByteArray storedBlock(const QByteArray &bytes)
{
    return '\0' + littleEndian16(bytes.size()) + littleEndian16(~bytes.size()) + bytes;
}

} // namespace

SpdyChannels::SpdyChannels(const Request &request)
{
    open(3, "error");
    for (const auto &[channel, type] :
         {std::pair('\0', "stdin"), {'\1', "stdout"}, {'\2', "stderr"}}) {
        if (!request.value(type).isEmpty())
            open(channel, type);
    }
    if (!request.value("tty").isEmpty())
        open(4, "resize");
}

void SpdyChannels::open(char channel, const QByteArray &type)
{
    const QByteArray name = "streamtype";
    const QByteArray block =
        bigEndian32(1) + bigEndian32(name.size()) + name + bigEndian32(type.size()) + type;
    // The header blocks of a connection form one zlib stream. They are too short to compress.
    const QByteArray zlibHead = m_channels.isEmpty() ? "\x78\x01" : "";
    const auto stream = quint32(m_channels.size() * 2 + 1);
    m_output += spdyFrame(
        kSynStream, bigEndian32(stream) + QByteArray(6, '\0') + zlibHead + storedBlock(block) +
                        storedBlock({}));
    m_channels.insert(stream, channel);
    m_unanswered.insert(stream);
    if (type != "stdin" && type != "resize")
        m_readable.insert(stream);
}

Result<QByteArrayList> SpdyChannels::receive(QByteArrayView bytes)
{
    m_input.append(bytes);
    while (m_input.size() >= kFrameHeadBytes) {
        const auto head = qFromBigEndian<quint32>(m_input.constData());
        const auto flagsAndLength = qFromBigEndian<quint32>(m_input.constData() + 4);
        const qsizetype length = flagsAndLength & kLengthMask;
        if (length > kMaxFrameBytes)
            return fail(code::limit, QStringLiteral("SPDY frame too large"));
        if (m_input.size() < kFrameHeadBytes + length)
            break;
        QD_TRY(readFrame(
            head, (flagsAndLength & kFinFlag) != 0, m_input.sliced(kFrameHeadBytes, length)));
        m_input.remove(0, kFrameHeadBytes + length);
    }
    return std::exchange(m_messages, {});
}

/// Kubernetes uses neither the headers of a reply nor flow control.
Result<void> SpdyChannels::readFrame(quint32 head, bool isLast, const QByteArray &payload)
{
    const bool isControl = head == kSynReply || head == kResetStream || head == kPing;
    if (isControl && payload.size() < 4)
        return fail(code::badInput, QStringLiteral("Truncated SPDY control frame"));
    const quint32 stream = isControl ? qFromBigEndian<quint32>(payload.constData()) : head;
    if (head == kResetStream && m_unanswered.contains(stream))
        return fail(code::io, QStringLiteral("The server refused a SPDY stream"));
    if (head == kPing)
        m_output += spdyFrame(kPing, payload.first(4));
    else if (head == kSynReply)
        m_unanswered.remove(stream);
    else if (!isControl && m_readable.contains(stream) && !payload.isEmpty())
        m_messages.append(m_channels.value(stream) + payload);
    if (isLast || head == kResetStream)
        m_readable.remove(stream);
    return {};
}

void SpdyChannels::send(const QByteArray &message)
{
    if (message.size() < 2)
        return;
    const bool closes = message.startsWith('\xff');
    if (const quint32 stream = m_channels.key(message[closes ? 1 : 0]))
        m_output += closes ? spdyFrame(stream, {}, kFinFlag) : spdyFrame(stream, message.mid(1));
}

} // namespace qd::kubeclient
