// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayList>
#include <optional>

/// The opening handshake of RFC 6455. "Fields" are complete HTTP header lines.
namespace qd::websocket {

inline constexpr qsizetype kMaxResponseHeadBytes = 64 * 1024;

/// Server: the fields of the 101 response, except Connection. The arguments are the request's
/// Sec-WebSocket-Key and Sec-WebSocket-Version, and the selected subprotocol or an empty string.
Result<QByteArray>
responseFields(QByteArrayView key, QByteArrayView version, QByteArrayView protocol);

/// Client: a random Sec-WebSocket-Key.
QByteArray makeKey();
/// Client: the fields that a GET request needs in addition to Host.
QByteArray requestFields(const QByteArray &key, const QByteArrayList &protocols);

struct ResponseHead {
    int status = 0;      ///< anything but 101 is an ordinary HTTP response (http::AnswerReader)
    QByteArray protocol; ///< the subprotocol that the server selected
    qsizetype size = 0;  ///< the bytes after these are frames, or the body
};

/// Client: parses everything received so far. Empty while the head is incomplete.
Result<std::optional<ResponseHead>> parseResponse(const QByteArray &received, QByteArrayView key);

} // namespace qd::websocket
