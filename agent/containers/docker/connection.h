// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/net/http/exchange.h"
#include "shared/os/file_descriptor.h"

#include <QJsonValue>

namespace qd::docker {

/// A request of the Docker Engine API. Paths have no version, so they work with every daemon.
struct Request {
    /// `target` must be percent-encoded. `json` is the body, if it is an object.
    Request(const char *method, const QString &target, const QJsonValue &json = {});

    QByteArray method;
    QByteArray target;
    QByteArray headers; ///< complete lines
    QByteArray body;
    qint64 contentLength = 0;
};

/// Percent-encodes a name for a path or a query.
QString encoded(const QString &name);

/// An HTTP connection over a Unix socket, for one request at a time. It reads only when asked to,
/// so a slow consumer holds the daemon back. It must outlive its tasks and stay in place meanwhile.
///
/// QNetworkAccessManager has no Unix sockets in Qt 6.4, and `exec` needs the raw connection.
class Connection {
public:
    static constexpr std::chrono::milliseconds kDefaultTimeout = std::chrono::minutes(2);
    static constexpr std::chrono::milliseconds kNoTimeout{0};

    static Result<Connection> open(const QString &socketPath);

    /// The longest time for which the daemon may be silent.
    void setTimeout(std::chrono::milliseconds timeout) { m_timeout = timeout; }

    /// Sends a request and reads the whole response. An empty body gives null.
    Task<QJsonValue> call(Request request);
    /// Sends a request and reads the response's head. An error status fails with Docker's message.
    Task<> begin(Request request);
    /// The two halves of begin(), for a request whose body is sent with write().
    Task<> send(Request request);
    Task<> receiveHead();
    /// The next part of the body; empty at its end.
    Task<QByteArray> read();
    /// The rest of the body.
    Task<QByteArray> readAll();

    Task<> write(QByteArray bytes);
    void closeWrite() const;
    /// Makes a pending read() fail.
    void abort() const;

private:
    explicit Connection(FileDescriptor socket);
    Task<> receive();

    FileDescriptor m_socket;
    std::chrono::milliseconds m_timeout = kDefaultTimeout;
    http::AnswerReader m_reader{false};
    QByteArray m_body; ///< decoded, not yet returned
    bool m_hasResponseBegun = false;
    bool m_isClosed = false;
};

} // namespace qd::docker
