// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/http/exchange.h"
#include "shared/os/file_descriptor.h"

#include <sys/socket.h>

namespace qd::http {

/// One unencrypted request for a command-line tool. It runs no event loop and, unlike Qt's sockets,
/// does not make the process ignore SIGPIPE.
class BlockingExchange {
public:
    /// Connects and sends `request`, waiting up to `timeoutMs` for each. The error's message is the
    /// system's; its code is code::denied for EACCES, otherwise code::unreachable.
    static Result<BlockingExchange>
    start(const sockaddr *address, socklen_t size, const QByteArray &request, int timeoutMs);
    /// The same for a Unix socket.
    static Result<BlockingExchange>
    start(const QString &path, const QByteArray &request, int timeoutMs);

    /// The next part of the body; empty at its end. `timeoutMs` limits silence; -1: no limit.
    /// Errors: code::deadline, after which reading can go on; code::unreachable; code::badInput.
    Result<QByteArray> read(int timeoutMs);
    /// The rest of the body. Also fails with sizeLimitError().
    Result<QByteArray> readAll(int timeoutMs, qsizetype maxBytes);
    /// Valid once a read has succeeded.
    int status() const { return m_reader.head().status; }

private:
    BlockingExchange() = default;

    FileDescriptor m_socket;
    AnswerReader m_reader{false};
};

} // namespace qd::http
