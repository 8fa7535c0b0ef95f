// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/kube/transport.h"

#include <QMap>
#include <QSet>

namespace qd::kubeclient {

/// Carries the messages of exec, whose first byte is a channel, over SPDY/3.1.
/// Kubernetes authorizes a WebSocket as `get`, so a role with only `create` needs this protocol.
/// Pure: after any other call, write takeOutput() to the server.
class SpdyChannels {
public:
    static constexpr qsizetype kMaxFrameBytes = 4 << 20;

    /// Opens a stream for each channel that the request uses.
    explicit SpdyChannels(const Request &request);

    /// Takes the bytes after the 101 response, and returns the messages that they complete.
    Result<QByteArrayList> receive(QByteArrayView bytes);
    /// The server has accepted all streams. It drops data that is sent earlier.
    bool isOpen() const { return m_unanswered.isEmpty(); }
    bool isClosedByPeer() const { return m_readable.isEmpty(); }
    /// Takes a message of v5.channel.k8s.io, including the one that closes a channel.
    void send(const QByteArray &message);
    QByteArray takeOutput() { return std::exchange(m_output, {}); }

private:
    void open(char channel, const QByteArray &type);
    Result<void> readFrame(quint32 head, bool isLast, const QByteArray &payload);

    QMap<quint32, char> m_channels; ///< by stream ID
    QSet<quint32> m_unanswered;
    QSet<quint32> m_readable;
    QByteArrayList m_messages;
    QByteArray m_input;
    QByteArray m_output;
};

} // namespace qd::kubeclient
