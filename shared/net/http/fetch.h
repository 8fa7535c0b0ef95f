// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/net/http/exchange.h"
#include "shared/net/http/message.h"

namespace qd::http {

/// An HTTP/1.1 request. `target` is percent-encoded, and `fields` are complete lines. Host is added
/// unless `host` is empty, and Content-Length if there is a body, even an empty one.
QByteArray formatRequest(
    const QByteArray &method, const QByteArray &target, const QByteArray &host,
    const QByteArray &fields = {}, const std::optional<QByteArray> &body = std::nullopt);

/// Runs an Exchange and collects its response, whatever the status. Uses no proxy and follows no
/// redirect. Errors: those of Exchange, and sizeLimitError(). Cancelling closes the connection.
Task<Response>
fetch(Exchange::Place place, QByteArray request, Exchange::Times times, qsizetype maxBodyBytes);

} // namespace qd::http
