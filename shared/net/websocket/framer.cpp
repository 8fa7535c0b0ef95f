// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/websocket/framer.h"

#include <QRandomGenerator>
#include <cstring>
#include <wslay/wslay.h>

namespace qd::websocket {

struct Framer::Callbacks {
    static ssize_t read(wslay_event_context *context, uint8_t *to, size_t size, int, void *self)
    {
        QByteArrayView &input = static_cast<Framer *>(self)->m_input;
        if (input.isEmpty()) {
            wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
            return -1;
        }
        const qsizetype count = std::min(qsizetype(size), input.size());
        std::memcpy(to, input.data(), size_t(count));
        input = input.sliced(count);
        return count;
    }
    static ssize_t write(wslay_event_context *, const uint8_t *bytes, size_t size, int, void *self)
    {
        static_cast<Framer *>(self)->m_output.append(QByteArrayView(bytes, qsizetype(size)));
        return ssize_t(size);
    }
    static int makeMask(wslay_event_context *, uint8_t *to, size_t size, void *)
    {
        const quint32 mask = QRandomGenerator::system()->generate();
        std::memcpy(to, &mask, std::min(size, sizeof mask));
        return 0;
    }
    static void frameStarted(
        wslay_event_context *, const wslay_event_on_frame_recv_start_arg *frame, void *self)
    {
        static_cast<Framer *>(self)->m_isInCloseFrame = frame->opcode == WSLAY_CONNECTION_CLOSE;
    }

    static void
    received(wslay_event_context *, const wslay_event_on_msg_recv_arg *message, void *self)
    {
        if (message->opcode != WSLAY_BINARY_FRAME && message->opcode != WSLAY_TEXT_FRAME)
            return;
        static_cast<Framer *>(self)->m_messages.append(
            QByteArrayView(message->msg, qsizetype(message->msg_length)).toByteArray());
    }
};

Framer::Framer(Role role)
{
    const wslay_event_callbacks callbacks{
        .recv_callback = Callbacks::read,
        .send_callback = Callbacks::write,
        .genmask_callback = Callbacks::makeMask,
        .on_frame_recv_start_callback = Callbacks::frameStarted,
        .on_msg_recv_callback = Callbacks::received};
    const auto init =
        role == Role::Server ? wslay_event_context_server_init : wslay_event_context_client_init;
    if (init(&m_context, &callbacks, this) != 0)
        qBadAlloc();
    wslay_event_config_set_max_recv_msg_length(m_context, kMaxMessageBytes);
}

Framer::~Framer()
{
    wslay_event_context_free(m_context);
}

Result<QByteArrayList> Framer::receive(QByteArrayView bytes)
{
    m_input = bytes;
    int error = 0;
    while (error == 0 && !m_input.isEmpty() && wslay_event_want_read(m_context) != 0)
        error = wslay_event_recv(m_context);
    m_input = {};
    wslay_event_send(m_context);
    QByteArrayList messages = std::exchange(m_messages, {});
    if (error == 0 && (wslay_event_want_read(m_context) != 0 || isClosedByPeer()))
        return messages;
    if (wslay_event_get_status_code_sent(m_context) == WSLAY_CODE_MESSAGE_TOO_BIG)
        return fail(code::limit, QStringLiteral("WebSocket message too large"));
    return fail(code::badInput, QStringLiteral("Invalid WebSocket frame"));
}

bool Framer::isClosedByPeer() const
{
    // Also after an invalid code or reason, which wslay notices only in some splits of the input.
    return m_isInCloseFrame && wslay_event_want_read(m_context) == 0;
}

void Framer::send(QByteArrayView message)
{
    queue(WSLAY_BINARY_FRAME, message);
}

void Framer::sendText(QByteArrayView message)
{
    queue(WSLAY_TEXT_FRAME, message);
}

void Framer::ping()
{
    queue(WSLAY_PING, {});
}

void Framer::pong()
{
    queue(WSLAY_PONG, {});
}

void Framer::close()
{
    wslay_event_queue_close(m_context, WSLAY_CODE_NORMAL_CLOSURE, nullptr, 0);
    wslay_event_send(m_context);
}

/// wslay's queue is always drained at once, so a close frame cannot overtake a message.
void Framer::queue(quint8 opcode, QByteArrayView payload)
{
    const wslay_event_msg message{
        opcode, reinterpret_cast<const uint8_t *>(payload.data()), size_t(payload.size())};
    if (wslay_event_queue_msg(m_context, &message) == 0)
        wslay_event_send(m_context);
}

} // namespace qd::websocket
