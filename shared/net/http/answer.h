// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/message.h"

#include <functional>
#include <memory>

namespace qd::http {

class Connection;

/// The way back to who asked. A small value that may be kept as long as one likes: when the client
/// has left, or the answer is complete, every call does nothing.
class Answer {
public:
    Answer() = default;
    Answer(std::weak_ptr<Connection> connection, quint64 number)
        : m_connection(std::move(connection))
        , m_number(number)
    {
    }

    /// The whole answer.
    void send(const Response &response) const;

    /// An answer in parts: its head goes out at once, then every part as it comes. If `fields`
    /// starts with Content-Length, the parts are not chunked and must add up to that length.
    void begin(int status, const QByteArray &fields) const;
    /// False: much waits for the client already. Who can wait does, until whenRoom().
    bool part(QByteArrayView bytes) const;
    /// Called once, when the client has taken so much that there is room for more.
    void whenRoom(std::function<void()> told) const;
    void end() const;
    /// Cuts the answer short; the client sees that it is not whole.
    void abort() const;

    /// Responds with 101 Switching Protocols, which turns the connection into a byte stream.
    /// `fields` are complete lines and include Upgrade. part(), whenRoom(), end(), abort() and
    /// hold() then apply to the raw bytes. `received` is never called from within a call to this
    /// object. The stream closes when the client stops sending, which releases what is held.
    void upgrade(const QByteArray &fields, std::function<void(const QByteArray &)> received) const;
    /// Back-pressure after upgrade(): nothing is read from the client while this is set.
    void pauseInput(bool paused) const;

    /// Complete lines that the head of this answer has beside its own.
    void also(const QByteArray &fields) const;

    /// Keeps `owned` until the answer is complete or the client has left, whichever is first: the
    /// way to let go of what feeds a held answer. Without it, a client that has only stopped
    /// sending still gets its answer.
    void hold(std::shared_ptr<void> owned) const;
    bool isOpen() const;

    /// A copy that passes the response's status to `observer`, once, even if the client has left.
    Answer observed(std::function<void(int status)> observer) const;

private:
    void reportStatus(int status) const;

    std::shared_ptr<std::function<void(int)>> m_observer;
    std::weak_ptr<Connection> m_connection;
    quint64 m_number = 0;
};

/// Called for each request; must not block. The request lives only as long as the call.
using Handler = std::function<void(const Request &, const Answer &)>;

/// Takes over a connection that starts with the HTTP/2 preface, as after Answer::upgrade(). It
/// returns the receiver of the client's bytes, including the preface.
using Http2Handler =
    std::function<std::function<void(const QByteArray &)>(const Client &, const Answer &)>;

} // namespace qd::http
