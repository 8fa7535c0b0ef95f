// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/engine/spdy_frames.h"
#include "shared/net/websocket/framer.h"

#include <set>

namespace qd::kube::streams {

/// The part of SPDY/3.1 that Kubernetes uses: only the client opens streams, and there are no
/// windows.
class SpdyServer final : public Multiplexer {
public:
    /// Further streams are refused. A forwarded connection takes two.
    static constexpr size_t kMaxStreams = 1024;

    Result<StreamEvents> receive(QByteArrayView bytes) override;
    bool hasClosingHandshake() const override { return false; }
    void send(quint32 stream, QByteArrayView bytes) override;
    void close(quint32 stream) override;
    void finish() override;
    void heartbeat() override;
    QByteArray takeOutput() override { return std::exchange(m_output, {}); }

private:
    void readData(QByteArrayView payload, bool isLast);
    Result<void> readControl(spdy::FrameType type, QByteArrayView payload);
    Result<void> readHeaders(spdy::FrameType type, QByteArrayView payload);
    void open(quint32 stream, const Headers &headers);
    void reportFin(quint32 stream);

    spdy::HeaderCodec m_headers;
    QByteArray m_frame;        ///< the current frame's header, then a control frame's payload
    qsizetype m_remaining = 0; ///< of the current frame's payload
    std::set<quint32> m_open;
    quint32 m_lastStream = 0;
    StreamEvents m_events;
    QByteArray m_output;
};

/// SPDY inside WebSocket messages, whose boundaries have no meaning.
class SpdyTunnel final : public Multiplexer {
public:
    Result<StreamEvents> receive(QByteArrayView bytes) override;
    bool isClosedByPeer() const override { return m_framer.isClosedByPeer(); }
    void send(quint32 stream, QByteArrayView bytes) override { m_spdy.send(stream, bytes); }
    void close(quint32 stream) override { m_spdy.close(stream); }
    void finish() override;
    void heartbeat() override { m_framer.pong(); }
    QByteArray takeOutput() override;

private:
    void wrapOutput();

    websocket::Framer m_framer{websocket::Framer::Role::Server};
    SpdyServer m_spdy;
};

} // namespace qd::kube::streams
