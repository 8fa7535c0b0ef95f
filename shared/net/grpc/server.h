// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/grpc/status.h"
#include "shared/net/http/answer.h"
#include "shared/net/http/client.h"

namespace qd::grpc {

inline constexpr qsizetype kMaxRequestBytes = 2 << 20;
/// ServerCall::send() asks the producer to wait when this much is unsent on its stream.
inline constexpr qsizetype kPacedBytes = 256 << 10;
/// Buffered requests and responses. Beyond either limit, calls fail with ResourceExhausted; the
/// second one spares connections that hold little.
inline constexpr qsizetype kMaxConnectionBytes = 64 << 20;
inline constexpr qsizetype kMaxServerBytes = 256 << 20;

/// A copy of a client's identity that outlives its connection.
std::shared_ptr<const http::Client> identify(const http::Client &client);

/// The server's side of a call. It may be kept; after the call's end its methods do nothing.
class ServerCall {
public:
    /// Lives until the call ends. Never called from within a method of the call.
    class Listener {
    public:
        virtual ~Listener() = default;
        virtual void received(const QByteArray &message) = 0;
        /// The client sends no more messages.
        virtual void inputEnded() = 0;
        /// Follows a send() that returned false.
        virtual void writable() {}
    };

    virtual ~ServerCall() = default;
    virtual void listen(std::shared_ptr<Listener> listener) = 0;
    /// False: the client is behind. The message is queued, and no input arrives until writable().
    virtual bool send(const QByteArray &message) = 0;
    virtual void finish(Code status, const QString &message) = 0;
};

/// Called when a call's headers have arrived; it must listen() or finish(). The request has no
/// body, and its Host field is the :authority.
using Handler = std::function<void(
    const http::Request &, const std::shared_ptr<const http::Client> &,
    const std::shared_ptr<ServerCall> &)>;

/// For http::Server::setHttp2Handler().
http::Http2Handler serve(Handler handler);

} // namespace qd::grpc
