// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QList>
#include <QMap>

namespace qd::kube::streams {

/// The names are lower case. Kubernetes uses "streamtype", "port" and "requestid".
using Headers = QMap<QByteArray, QByteArray>;

/// What the client did on one of its streams.
struct StreamEvent {
    enum class Type : quint8 {
        Open,
        Data,
        Close, ///< it sends no more
        Reset, ///< it has abandoned both directions
    };
    Type type = Type::Data;
    quint32 stream = 0;
    QByteArray data = {};
    Headers headers = {}; ///< of Open
};
using StreamEvents = QList<StreamEvent>;

/// The server side of a protocol that carries several streams on one connection. After any other
/// call, write takeOutput() to the client.
class Multiplexer {
public:
    virtual ~Multiplexer() = default;

    /// Accepts any split of the input, including none. Close the connection after an error.
    virtual Result<StreamEvents> receive(QByteArrayView bytes) = 0;
    /// The client has closed the whole connection in an orderly way.
    virtual bool isClosedByPeer() const { return false; }
    /// Whether the client can distinguish finish() from a lost connection.
    virtual bool hasClosingHandshake() const { return true; }

    virtual void send(quint32 stream, QByteArrayView bytes) = 0;
    /// Ends both directions of a stream.
    virtual void close(quint32 stream) = 0;
    /// Ends all streams. The client then closes the connection.
    virtual void finish() = 0;
    virtual void heartbeat() = 0;
    virtual QByteArray takeOutput() = 0;
};

} // namespace qd::kube::streams
