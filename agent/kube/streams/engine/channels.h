// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/streams/engine/multiplexer.h"
#include "shared/net/websocket/framer.h"

#include <QSize>
#include <set>

namespace qd::kube::streams {

/// The versions of channel.k8s.io: a WebSocket message starts with its channel's number.
/// The channels are fixed, so the first receive() reports them as streams that a SPDY client would
/// have opened.
class ChannelServer final : public Multiplexer {
public:
    struct Channel {
        Headers headers;
        std::optional<QByteArray> greeting = {}; ///< the server's first message
    };

    /// `canHalfClose`: version 5, in which the message {255, N} closes channel N.
    /// `isBase64`: messages are text, and the channels are numbered from the character "0".
    ChannelServer(const QList<Channel> &channels, bool canHalfClose, bool isBase64 = false);

    Result<StreamEvents> receive(QByteArrayView bytes) override;
    bool isClosedByPeer() const override { return m_framer.isClosedByPeer(); }
    void send(quint32 stream, QByteArrayView bytes) override;
    /// A client sees no end of a single channel; the last one closes the WebSocket.
    void close(quint32 stream) override;
    void finish() override { m_framer.close(); }
    void heartbeat() override { m_framer.pong(); }
    QByteArray takeOutput() override { return m_framer.takeOutput(); }

private:
    void write(quint32 channel, QByteArrayView bytes);

    websocket::Framer m_framer{websocket::Framer::Role::Server};
    std::set<quint32> m_open;
    StreamEvents m_events;
    bool m_canHalfClose;
    bool m_isBase64;
};

/// Reads the resize stream, a sequence of {"Width":100,"Height":30}.
class ResizeReader {
public:
    static constexpr qsizetype kMaxMessageBytes = 256;

    /// The last size that `bytes` completes. Malformed and oversized messages are skipped.
    std::optional<QSize> feed(QByteArrayView bytes);

private:
    QByteArray m_partial;
};

} // namespace qd::kube::streams
