// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/endpoint.h"
#include "shared/net/grpc/status.h"

#include <QSslConfiguration>
#include <functional>
#include <memory>
#include <vector>

namespace qd::grpc {

struct CallOptions {
    /// Request headers with lower-case names, such as {"token", ...}.
    std::vector<std::pair<QByteArray, QByteArray>> metadata;
    int timeoutMs = 0; ///< 0: none
};

/// A bidirectional call. Destroying it cancels the call, and no callback follows.
class ClientStream {
public:
    virtual ~ClientStream() = default;
    /// May be called at once; messages wait for the connection. Does nothing after the end.
    virtual void send(const QByteArray &message) = 0;
    /// Also ends the client's side, which a server-streaming method may wait for.
    virtual void sendLast(const QByteArray &message) = 0;
};

/// A gRPC client of one server. It connects on the first call, and again on the first call after a
/// failure; it never repeats a call. A call fails with:
///   code::unreachable     the request was not sent, so it is safe to repeat
///   code::unknownOutcome  the connection or the stream broke after the request was sent
///   code::deadline        CallOptions::timeoutMs passed; the request may have taken effect
///   kStatusError          the server's status; see statusOf()
/// Callbacks run from the event loop, never within a call to this class, and may destroy the
/// channel or a stream. Destroying the channel drops the pending callbacks.
class Channel {
public:
    struct Options {
        /// Used if the endpoint is https; see http::clientTls().
        QSslConfiguration tls = QSslConfiguration::defaultConfiguration();
        int connectMs = 3'000;
        /// While calls are open, a silent server is pinged after this time, and given up after as
        /// long again. etcd disconnects clients that ping more often than every 5 s.
        int pingMs = 6'000;
        qsizetype maxMessageBytes = 256 << 20;
    };
    Channel(const Endpoint &endpoint, const Options &options);
    /// To a unix socket. It sends no pings, which Go's servers answer by disconnecting.
    Channel(const QString &socketPath, qsizetype maxMessageBytes);
    ~Channel();

    void call(
        const QByteArray &path, const QByteArray &request, const CallOptions &options,
        std::function<void(const Result<QByteArray> &)> done);
    /// `ended` is called once, after the last message.
    [[nodiscard]] std::unique_ptr<ClientStream> open(
        const QByteArray &path, const CallOptions &options,
        std::function<void(const QByteArray &)> received,
        std::function<void(const Result<void> &)> ended);

private:
    class Private;
    std::shared_ptr<Private> d;
};

} // namespace qd::grpc
