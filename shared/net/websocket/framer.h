// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>

struct wslay_event_context;

namespace qd::websocket {

inline constexpr qsizetype kMaxMessageBytes = 4 * 1024 * 1024;

/// WebSocket framing (RFC 6455) without a transport or callbacks. After any other call, write
/// takeOutput() to the peer: receive() also queues replies to pings and to a close frame.
class Framer {
public:
    enum class Role : quint8 { Server, Client };

    explicit Framer(Role role);
    ~Framer();
    Q_DISABLE_COPY_MOVE(Framer)

    /// Returns the text and binary messages that `bytes` complete. After a protocol violation or an
    /// oversized message, it queues a close frame and fails; close the connection then.
    Result<QByteArrayList> receive(QByteArrayView bytes);
    /// The peer has sent a close frame. Nothing after it is read.
    bool isClosedByPeer() const;

    /// Queues a binary message, unless a close frame has been queued.
    void send(QByteArrayView message);
    /// The same for a text message, which must be UTF-8.
    void sendText(QByteArrayView message);
    void ping();
    /// Queues an unsolicited pong: a heartbeat that needs no reply.
    void pong();
    /// Queues a close frame for a normal closure.
    void close();
    QByteArray takeOutput() { return std::exchange(m_output, {}); }

private:
    struct Callbacks;
    void queue(quint8 opcode, QByteArrayView payload);

    wslay_event_context *m_context = nullptr;
    QByteArrayView m_input;
    QByteArrayList m_messages;
    bool m_isInCloseFrame = false;
    QByteArray m_output;
};

} // namespace qd::websocket
