// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/spdy_server.h"

namespace qd::kube::streams {
namespace {

using spdy::FrameType;

constexpr qsizetype kFrameHeaderBytes = 8;
constexpr qsizetype kMaxSentFrameBytes = 64 * 1024;
constexpr quint32 kLengthMask = 0xff'ffff;
constexpr quint32 kRefusedStream = 3;
constexpr quint32 kHeartbeatId = 2; ///< a server's pings are even

QByteArrayView takeUpTo(QByteArrayView &bytes, qsizetype count)
{
    const QByteArrayView taken = bytes.first(std::min(count, bytes.size()));
    bytes = bytes.sliced(taken.size());
    return taken;
}

tl::unexpected<Error> truncatedFrame()
{
    return fail(code::badInput, QStringLiteral("Truncated SPDY control frame"));
}

} // namespace

Result<StreamEvents> SpdyServer::receive(QByteArrayView bytes)
{
    while (!bytes.isEmpty()) {
        if (m_frame.size() < kFrameHeaderBytes) {
            m_frame.append(takeUpTo(bytes, kFrameHeaderBytes - m_frame.size()));
            if (m_frame.size() < kFrameHeaderBytes)
                break;
            m_remaining = spdy::wordAt(m_frame, 4) & kLengthMask;
        }
        const quint32 first = spdy::wordAt(m_frame, 0);
        const bool isControl = (first & spdy::kControlBit) != 0;
        if (isControl && (first & ~spdy::kControlBit) >> 16 != spdy::kVersion)
            return fail(code::badInput, QStringLiteral("Unsupported SPDY version"));
        if (isControl && m_remaining > spdy::kMaxHeaderBytes)
            return fail(code::limit, QStringLiteral("SPDY control frame too large"));

        const QByteArrayView payload = takeUpTo(bytes, m_remaining);
        m_remaining -= payload.size();
        if (isControl)
            m_frame.append(payload);
        else
            readData(payload, m_remaining == 0);
        if (m_remaining > 0)
            break;
        if (isControl) {
            QD_TRY(readControl(
                FrameType(first & 0xffff), QByteArrayView(m_frame).sliced(kFrameHeaderBytes)));
        }
        m_frame.clear();
    }
    return std::exchange(m_events, {});
}

/// Data frames are not buffered. Those of a closed stream may still be in flight and are dropped.
void SpdyServer::readData(QByteArrayView payload, bool isLast)
{
    const quint32 stream = spdy::wordAt(m_frame, 0);
    if (!payload.isEmpty() && m_open.contains(stream))
        m_events.append({StreamEvent::Type::Data, stream, payload.toByteArray()});
    if (isLast)
        reportFin(stream);
}

void SpdyServer::reportFin(quint32 stream)
{
    if ((m_frame[4] & spdy::kFin) != 0 && m_open.contains(stream))
        m_events.append({StreamEvent::Type::Close, stream});
}

Result<void> SpdyServer::readControl(FrameType type, QByteArrayView payload)
{
    if (type == FrameType::SynStream || type == FrameType::SynReply || type == FrameType::Headers)
        return readHeaders(type, payload);
    if (type != FrameType::Ping && type != FrameType::RstStream)
        return {}; // settings, window updates and GOAWAY have no effect
    if (payload.size() < 4)
        return truncatedFrame();
    const quint32 id = spdy::wordAt(payload, 0);
    if (type == FrameType::Ping && id % 2 == 1)
        m_output += spdy::controlFrame(FrameType::Ping, spdy::word(id));
    if (type == FrameType::RstStream && m_open.erase(id) > 0)
        m_events.append({StreamEvent::Type::Reset, id});
    return {};
}

/// Every header block is decoded, even an unused one, because they share the zlib state.
Result<void> SpdyServer::readHeaders(FrameType type, QByteArrayView payload)
{
    const qsizetype fixedBytes = type == FrameType::SynStream ? 10 : 4;
    if (payload.size() < fixedBytes)
        return truncatedFrame();
    const quint32 stream = spdy::wordAt(payload, 0) & ~spdy::kControlBit;
    QD_TRY_ASSIGN(headers, m_headers.decode(payload.sliced(fixedBytes)));
    if (type == FrameType::SynStream) {
        if (stream % 2 == 0 || stream <= m_lastStream)
            return fail(code::badInput, QStringLiteral("Invalid SPDY stream ID"));
        open(stream, *headers);
    }
    reportFin(stream);
    return {};
}

void SpdyServer::open(quint32 stream, const Headers &headers)
{
    m_lastStream = stream;
    if (m_open.size() >= kMaxStreams) {
        m_output += spdy::controlFrame(
            FrameType::RstStream, spdy::word(stream) + spdy::word(kRefusedStream));
        return;
    }
    m_open.insert(stream);
    m_output += spdy::controlFrame(FrameType::SynReply, spdy::word(stream) + m_headers.encode({}));
    m_events.append({StreamEvent::Type::Open, stream, {}, headers});
}

void SpdyServer::send(quint32 stream, QByteArrayView bytes)
{
    while (!bytes.isEmpty() && m_open.contains(stream))
        m_output += spdy::dataFrame(stream, takeUpTo(bytes, kMaxSentFrameBytes));
}

void SpdyServer::close(quint32 stream)
{
    if (m_open.erase(stream) > 0)
        m_output += spdy::dataFrame(stream, {}, spdy::kFin);
}

void SpdyServer::finish()
{
    while (!m_open.empty())
        close(*m_open.begin());
}

void SpdyServer::heartbeat()
{
    m_output += spdy::controlFrame(FrameType::Ping, spdy::word(kHeartbeatId));
}

Result<StreamEvents> SpdyTunnel::receive(QByteArrayView bytes)
{
    return m_framer.receive(bytes).and_then(
        [this](const QByteArrayList &messages) { return m_spdy.receive(messages.join()); });
}

void SpdyTunnel::finish()
{
    m_spdy.finish();
    wrapOutput();
    m_framer.close();
}

QByteArray SpdyTunnel::takeOutput()
{
    wrapOutput();
    return m_framer.takeOutput();
}

void SpdyTunnel::wrapOutput()
{
    if (const QByteArray frames = m_spdy.takeOutput(); !frames.isEmpty())
        m_framer.send(frames);
}

} // namespace qd::kube::streams
