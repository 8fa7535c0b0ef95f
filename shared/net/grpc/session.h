// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/grpc/status.h"

#include <QByteArray>
#include <QVarLengthArray>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

struct nghttp2_session;

namespace qd::grpc {

using Headers = std::vector<std::pair<QByteArray, QByteArray>>;

inline constexpr qsizetype kMaxHeaderBytes = 16 << 10;
inline constexpr quint32 kMaxStreams = 1'000;

/// The header fields of a stream in one buffer, so that a call does not allocate for each field.
class ReceivedHeaders {
public:
    /// False: the fields exceed kMaxHeaderBytes.
    bool add(QByteArrayView name, QByteArrayView value);
    size_t size() const { return size_t(m_sizes.size()); }
    /// Calls `visit` with each name and value, in order.
    template <class Visit>
    void forEach(const Visit &visit) const
    {
        const char *at = m_text.constData();
        for (const auto &[nameSize, valueSize] : m_sizes) {
            visit(QByteArrayView(at, nameSize), QByteArrayView(at + nameSize, valueSize));
            at += nameSize + valueSize;
        }
    }

private:
    QVarLengthArray<char, 320> m_text;
    QVarLengthArray<std::pair<quint16, quint16>, 12> m_sizes;
};

/// One HTTP/2 stream, with gRPC's message framing.
struct Stream {
    virtual ~Stream() = default;

    qint32 id = 0;
    ReceivedHeaders headers; ///< including trailers
    QByteArray in;
    qsizetype inAt = 0;
    QByteArray out;
    qsizetype outAt = 0;
    std::optional<Headers> trailers; ///< set: the stream ends after `out`, with these if any
    bool hasHeaders = false;
    bool remoteEnded = false;
    bool closed = false;
    bool refused = false; ///< the peer has not processed it
    bool active = false;  ///< it is in Session::takeActive()

    qsizetype unsent() const { return out.size() - outAt; }
    QByteArray header(QByteArrayView name) const;
};

/// An HTTP/2 connection without a socket: bytes go in by feed() and come out of drain(). It calls
/// no user code, so the owner handles the changed streams after either call has returned.
class Session {
public:
    using MakeStream = std::function<std::shared_ptr<Stream>()>;
    /// A server's if `accept` is set; it creates the streams that the client opens.
    explicit Session(MakeStream accept = {});
    ~Session();
    Session(const Session &) = delete;
    Session &operator=(const Session &) = delete;

    /// False: the connection must be closed.
    bool feed(QByteArrayView bytes);
    /// Appends frames until `out` has `enough` bytes. False: the session has ended.
    bool drain(QByteArray &out, qsizetype enough);
    /// The streams that received, sent or closed since the last call.
    std::vector<std::shared_ptr<Stream>> takeActive();
    /// Marks every stream as closed and active.
    void closeAll();
    qsizetype streams() const { return qsizetype(m_streams.size()); }
    /// The bytes in the buffers of all streams.
    qsizetype buffered() const { return m_buffered; }

    /// False: this connection takes no new streams.
    bool request(const std::shared_ptr<Stream> &stream, const Headers &headers);
    void respond(Stream &stream, const Headers &headers, bool hasBody);
    void send(Stream &stream, const QByteArray &message);
    void end(Stream &stream, Headers trailers);
    void cancel(const Stream &stream);
    void ping();
    /// The next complete message, if any. The error is a gRPC status.
    Result<std::optional<QByteArray>> takeMessage(Stream &stream, qsizetype maxBytes);
    void discardInput(Stream &stream);

private:
    struct Callbacks;
    Stream *touch(qint32 id);
    void release(Stream &stream);

    nghttp2_session *m_session = nullptr;
    MakeStream m_accept;
    std::unordered_map<qint32, std::shared_ptr<Stream>> m_streams;
    std::vector<std::shared_ptr<Stream>> m_active;
    qsizetype m_buffered = 0;
};

} // namespace qd::grpc
