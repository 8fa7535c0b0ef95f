// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/grpc/session.h"

#include <QtEndian>
#include <algorithm>
#include <array>
#include <nghttp2/nghttp2.h>

namespace qd::grpc {

namespace {

constexpr qsizetype kPrefixBytes = 5; // a compression flag and a length
constexpr qint32 kStreamWindow = 1 << 20;
constexpr qint32 kConnectionWindow = 16 << 20;

QVarLengthArray<nghttp2_nv, 10> nameValues(const Headers &headers)
{
    const auto bytes = [](const QByteArray &text) {
        return reinterpret_cast<quint8 *>(const_cast<char *>(text.constData()));
    };
    QVarLengthArray<nghttp2_nv, 10> out;
    for (const auto &[name, value] : headers)
        out.append({bytes(name), bytes(value), size_t(name.size()), size_t(value.size()), 0});
    return out;
}

/// Drops the consumed part of a buffer once it is the larger part.
void dropConsumed(QByteArray &buffer, qsizetype &at)
{
    if (at <= buffer.size() / 2)
        return;
    buffer = at == buffer.size() ? QByteArray() : buffer.sliced(at);
    at = 0;
}

} // namespace

bool ReceivedHeaders::add(QByteArrayView name, QByteArrayView value)
{
    constexpr qsizetype kFieldOverheadBytes = 32; // as RFC 9113 counts
    const qsizetype overhead = (m_sizes.size() + 1) * kFieldOverheadBytes;
    if (m_text.size() + name.size() + value.size() + overhead > kMaxHeaderBytes)
        return false;
    m_text.append(name.data(), name.size());
    m_text.append(value.data(), value.size());
    m_sizes.append({quint16(name.size()), quint16(value.size())});
    return true;
}

QByteArray Stream::header(QByteArrayView name) const
{
    std::optional<QByteArrayView> first;
    headers.forEach([&](QByteArrayView key, QByteArrayView value) {
        if (!first && key == name)
            first = value;
    });
    return first.value_or(QByteArrayView()).toByteArray();
}

struct Session::Callbacks {
    static Session &of(void *user) { return *static_cast<Session *>(user); }

    static int beginHeaders(nghttp2_session *, const nghttp2_frame *frame, void *user)
    {
        if (of(user).m_accept && frame->headers.cat == NGHTTP2_HCAT_REQUEST) {
            auto stream = of(user).m_accept();
            stream->id = frame->hd.stream_id;
            of(user).m_streams.emplace(frame->hd.stream_id, std::move(stream));
        }
        return 0;
    }

    static int header(
        nghttp2_session *, const nghttp2_frame *frame, const quint8 *name, size_t nameSize,
        const quint8 *value, size_t valueSize, quint8, void *user)
    {
        Stream *const stream = of(user).touch(frame->hd.stream_id);
        if (stream == nullptr ||
            stream->headers.add({name, qsizetype(nameSize)}, {value, qsizetype(valueSize)}))
            return 0;
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE; // resets the stream
    }

    static int frameReceived(nghttp2_session *, const nghttp2_frame *frame, void *user)
    {
        if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
            return 0;
        if (Stream *const stream = of(user).touch(frame->hd.stream_id)) {
            stream->hasHeaders |= frame->hd.type == NGHTTP2_HEADERS;
            stream->remoteEnded |= (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
        }
        return 0;
    }

    /// A call that the server has ended must not keep its stream until the client ends it too.
    static int frameSent(nghttp2_session *session, const nghttp2_frame *frame, void *user)
    {
        if (of(user).m_accept && frame->hd.type == NGHTTP2_HEADERS &&
            (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
            nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
            nghttp2_submit_rst_stream(session, 0, frame->hd.stream_id, NGHTTP2_NO_ERROR);
        return 0;
    }

    static int
    dataReceived(nghttp2_session *, quint8, qint32 id, const quint8 *data, size_t size, void *user)
    {
        if (Stream *const stream = of(user).touch(id)) {
            stream->in.append(QByteArrayView(data, qsizetype(size)));
            of(user).m_buffered += qsizetype(size);
        }
        return 0;
    }

    static int streamClosed(nghttp2_session *, qint32 id, quint32 error, void *user)
    {
        if (Stream *const stream = of(user).touch(id)) {
            stream->refused = error == NGHTTP2_REFUSED_STREAM;
            of(user).release(*stream);
            of(user).m_streams.erase(id);
        }
        return 0;
    }

    static ssize_t provideData(
        nghttp2_session *session, qint32 id, quint8 *to, size_t room, quint32 *flags,
        nghttp2_data_source *, void *user)
    {
        Stream *const stream = of(user).touch(id);
        if (stream == nullptr)
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
        const qsizetype size = std::min(qsizetype(room), stream->unsent());
        std::copy_n(stream->out.constData() + stream->outAt, size, reinterpret_cast<char *>(to));
        stream->outAt += size;
        of(user).m_buffered -= size;
        dropConsumed(stream->out, stream->outAt);
        if (stream->unsent() > 0 || !stream->trailers)
            return size > 0 ? ssize_t(size) : ssize_t(NGHTTP2_ERR_DEFERRED);
        *flags |= NGHTTP2_DATA_FLAG_EOF;
        if (!stream->trailers->empty()) {
            *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
            const auto trailers = nameValues(*stream->trailers);
            nghttp2_submit_trailer(session, id, trailers.data(), size_t(trailers.size()));
        }
        return size;
    }

    static constexpr nghttp2_data_provider kProvider{{}, provideData};
};

Session::Session(MakeStream accept)
    : m_accept(std::move(accept))
{
    nghttp2_session_callbacks *callbacks = nullptr;
    nghttp2_option *options = nullptr;
    if (nghttp2_session_callbacks_new(&callbacks) != 0 || nghttp2_option_new(&options) != 0)
        qBadAlloc();
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, Callbacks::beginHeaders);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::frameReceived);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, Callbacks::frameSent);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::dataReceived);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::streamClosed);
    nghttp2_option_set_no_closed_streams(options, 1);
    // etcd's clients put a whole URL in :authority, which HTTP's rules reject.
    nghttp2_option_set_no_http_messaging(options, 1);
    const auto create = m_accept ? nghttp2_session_server_new2 : nghttp2_session_client_new2;
    if (create(&m_session, callbacks, this, options) != 0)
        qBadAlloc();
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(callbacks);
    const std::array<nghttp2_settings_entry, 4> settings{
        {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kMaxStreams},
         {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kStreamWindow},
         {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kMaxHeaderBytes},
         {NGHTTP2_SETTINGS_ENABLE_PUSH, 0}}};
    nghttp2_submit_settings(m_session, 0, settings.data(), settings.size() - (m_accept ? 1 : 0));
    nghttp2_session_set_local_window_size(m_session, 0, 0, kConnectionWindow);
}

Session::~Session()
{
    nghttp2_session_del(m_session);
}

Stream *Session::touch(qint32 id)
{
    const auto found = m_streams.find(id);
    if (found == m_streams.end())
        return nullptr;
    if (!std::exchange(found->second->active, true))
        m_active.push_back(found->second);
    return found->second.get();
}

/// The input of a closed stream can still be taken, but no longer counts.
void Session::release(Stream &stream)
{
    m_buffered -= stream.unsent() + stream.in.size() - stream.inAt;
    stream.out.clear();
    stream.outAt = 0;
    stream.closed = true;
}

std::vector<std::shared_ptr<Stream>> Session::takeActive()
{
    for (const auto &stream : m_active)
        stream->active = false;
    return std::exchange(m_active, {});
}

void Session::closeAll()
{
    for (const auto &[id, stream] : m_streams)
        release(*touch(id));
    m_streams.clear();
}

bool Session::feed(QByteArrayView bytes)
{
    const auto *const data = reinterpret_cast<const quint8 *>(bytes.data());
    return nghttp2_session_mem_recv(m_session, data, size_t(bytes.size())) >= 0;
}

bool Session::drain(QByteArray &out, qsizetype enough)
{
    while (out.size() < enough) {
        const quint8 *data = nullptr;
        const ssize_t size = nghttp2_session_mem_send(m_session, &data);
        if (size < 0)
            return false;
        if (size == 0)
            break;
        out.append(QByteArrayView(data, size));
    }
    return nghttp2_session_want_read(m_session) != 0 || nghttp2_session_want_write(m_session) != 0;
}

bool Session::request(const std::shared_ptr<Stream> &stream, const Headers &headers)
{
    if (nghttp2_session_check_request_allowed(m_session) == 0)
        return false;
    const auto fields = nameValues(headers);
    stream->id = nghttp2_submit_request(
        m_session, nullptr, fields.data(), size_t(fields.size()), &Callbacks::kProvider, nullptr);
    return stream->id > 0 && m_streams.emplace(stream->id, stream).second;
}

void Session::respond(Stream &stream, const Headers &headers, bool hasBody)
{
    const auto fields = nameValues(headers);
    nghttp2_submit_response(
        m_session, stream.id, fields.data(), size_t(fields.size()),
        hasBody ? &Callbacks::kProvider : nullptr);
}

void Session::send(Stream &stream, const QByteArray &message)
{
    if (stream.closed || stream.trailers)
        return;
    std::array<char, kPrefixBytes> prefix{};
    qToBigEndian(quint32(message.size()), prefix.data() + 1);
    if (stream.out.isEmpty())
        stream.out.reserve(kPrefixBytes + message.size());
    stream.out.append(prefix.data(), kPrefixBytes).append(message);
    m_buffered += kPrefixBytes + message.size();
    nghttp2_session_resume_data(m_session, stream.id);
}

void Session::end(Stream &stream, Headers trailers)
{
    stream.trailers = std::move(trailers);
    nghttp2_session_resume_data(m_session, stream.id);
}

void Session::cancel(const Stream &stream)
{
    if (!stream.closed)
        nghttp2_submit_rst_stream(m_session, 0, stream.id, NGHTTP2_CANCEL);
}

void Session::ping()
{
    nghttp2_submit_ping(m_session, 0, nullptr);
}

Result<std::optional<QByteArray>> Session::takeMessage(Stream &stream, qsizetype maxBytes)
{
    const QByteArrayView input = QByteArrayView(stream.in).sliced(stream.inAt);
    if (input.size() < kPrefixBytes)
        return std::nullopt;
    const qsizetype size = qFromBigEndian<quint32>(input.data() + 1);
    if (input[0] != 0)
        return fail(
            statusError(Code::Unimplemented, QStringLiteral("grpc: compression is not supported")));
    if (size > maxBytes)
        return fail(statusError(
            Code::ResourceExhausted,
            QStringLiteral("grpc: received message larger than max (%1 vs. %2)")
                .arg(size)
                .arg(maxBytes)));
    if (input.size() < kPrefixBytes + size)
        return std::nullopt;
    m_buffered -= stream.closed ? 0 : kPrefixBytes + size;
    if (input.size() == kPrefixBytes + size) { // the usual case needs no copy
        QByteArray message = std::exchange(stream.in, {});
        message.remove(0, std::exchange(stream.inAt, 0) + kPrefixBytes);
        return message;
    }
    QByteArray message = input.sliced(kPrefixBytes, size).toByteArray();
    stream.inAt += kPrefixBytes + size;
    dropConsumed(stream.in, stream.inAt);
    return message;
}

void Session::discardInput(Stream &stream)
{
    m_buffered -= stream.closed ? 0 : stream.in.size() - stream.inAt;
    stream.in.clear();
    stream.inAt = 0;
}

} // namespace qd::grpc
