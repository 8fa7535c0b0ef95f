// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/grpc/channel.h"

#include "shared/net/grpc/session.h"
#include "shared/os/files.h"
#include "shared/os/unix_address.h"

#include <QNetworkProxy>
#include <QSslSocket>
#include <QTimer>

namespace qd::grpc {

namespace {

constexpr qsizetype kMaxSocketBacklog = 1 << 20;
/// The host of such an endpoint is a path.
constexpr QLatin1String kUnixScheme("unix");

/// It connects through a descriptor of the file, because an address holds only 107 bytes.
Result<FileDescriptor> connectToSocketFile(const QString &path)
{
    const FileDescriptor file = openFile(path, O_PATH);
    if (!file.isValid())
        return errnoFailure();
    const sockaddr_un address = *unixAddress("/proc/self/fd/" + QByteArray::number(file.get()));
    FileDescriptor peer(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!peer.isValid() ||
        ::connect(peer.get(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0)
        return errnoFailure();
    return peer;
}

struct ClientCall : Stream {
    std::function<void(const QByteArray &)> received;
    std::function<void(const Result<void> &)> ended; ///< empty once the call is over
    std::unique_ptr<QTimer> deadline;
};

/// One connection. After GOAWAY it finishes its calls while a new link takes the next ones.
class Link final : public std::enable_shared_from_this<Link> {
public:
    explicit Link(const Channel::Options &options)
        : m_options(options)
    {
    }
    ~Link()
    {
        m_socket->disconnect();
        m_socket->abort();
        m_socket->deleteLater(); // one of its signals may be on the stack
    }

    void connectTo(const Endpoint &endpoint)
    {
        m_isLocal = endpoint.scheme == kUnixScheme;
        m_url = m_isLocal ? endpoint.host : endpoint.url();
        m_timer.setSingleShot(true);
        m_flush.setSingleShot(true);
        const auto ready = endpoint.isHttps() ? &QSslSocket::encrypted : &QSslSocket::connected;
        on(m_socket, ready, &Link::connected);
        on(m_socket, &QSslSocket::readyRead, &Link::read);
        on(m_socket, &QSslSocket::bytesWritten, &Link::flushLater);
        on(m_socket, &QSslSocket::encryptedBytesWritten, &Link::flushLater);
        on(m_socket, &QSslSocket::errorOccurred, &Link::socketFailed);
        on(&m_timer, &QTimer::timeout, &Link::timedOut);
        on(&m_flush, &QTimer::timeout, &Link::flush);
        m_timer.start(m_options.connectMs);
        m_socket->setProxy(QNetworkProxy::NoProxy);
        if (m_isLocal)
            return connectLocally(endpoint.host);
        if (!endpoint.isHttps())
            return m_socket->connectToHost(endpoint.host, endpoint.port);
        QSslConfiguration tls = m_options.tls;
        tls.setAllowedNextProtocols({QSslConfiguration::ALPNProtocolHTTP2});
        m_socket->setSslConfiguration(tls);
        m_socket->connectToHostEncrypted(endpoint.host, endpoint.port);
    }

    bool isOver() const { return m_over; }
    /// No callback follows.
    void abandon() { m_abandoned = true; }

    bool start(const std::shared_ptr<ClientCall> &call, const Headers &headers, int timeoutMs)
    {
        if (m_over || !m_failure.isEmpty() || !m_session.request(call, headers))
            return false;
        if (!m_timer.isActive())
            m_timer.start(m_options.pingMs);
        if (timeoutMs > 0) {
            call->deadline = std::make_unique<QTimer>();
            call->deadline->callOnTimeout([link = weak_from_this(), weak = std::weak_ptr(call)] {
                if (const auto self = link.lock())
                    self->expire(weak.lock());
            });
            call->deadline->start(timeoutMs);
        }
        flushLater();
        return true;
    }
    void send(ClientCall &call, const QByteArray &message, bool isLast)
    {
        m_session.send(call, message);
        if (isLast)
            m_session.end(call, {});
        flushLater();
    }
    void cancel(ClientCall &call)
    {
        call.ended = nullptr;
        m_session.cancel(call);
        flushLater();
    }

private:
    template <class Sender, class Signal>
    void on(Sender *sender, Signal signal, void (Link::*slot)())
    {
        QObject::connect(sender, signal, &m_flush, [this, slot] {
            const auto self = shared_from_this();
            (this->*slot)();
        });
    }
    void connectLocally(const QString &path)
    {
        auto peer = connectToSocketFile(path);
        m_connected = peer && m_socket->setSocketDescriptor(peer->release());
        if (!m_connected)
            m_failure = peer ? m_socket->errorString() : peer.error().text();
        flushLater();
    }
    void connected()
    {
        m_connected = true;
        m_socket->setSocketOption(QAbstractSocket::LowDelayOption, 1);
        m_timer.start(m_options.pingMs);
        flushLater();
    }
    void read()
    {
        m_pinged = false;
        m_timer.start(m_options.pingMs);
        if (!m_session.feed(m_socket->readAll()))
            m_failure = QStringLiteral("HTTP/2 protocol error");
        flushLater();
    }
    void socketFailed()
    {
        if (m_socket->bytesAvailable() > 0)
            read();
        m_failure = m_socket->errorString();
        flushLater();
    }
    void timedOut()
    {
        if (!m_connected || m_pinged) {
            m_failure = QStringLiteral("no response");
        } else if (m_session.streams() > 0 && !m_isLocal) {
            m_pinged = true;
            m_session.ping();
            m_timer.start(m_options.pingMs);
        }
        flushLater();
    }
    void flushLater()
    {
        if (!m_flush.isActive() && !m_over)
            m_flush.start(0);
    }

    /// All callbacks but those of deadlines start here.
    void flush()
    {
        dispatch();
        if (m_connected && m_failure.isEmpty()) {
            QByteArray out;
            const qint64 backlog = m_socket->bytesToWrite() + m_socket->encryptedBytesToWrite();
            if (!m_session.drain(out, kMaxSocketBacklog - backlog))
                m_failure = QStringLiteral("the server ended the HTTP/2 session");
            if (!out.isEmpty() && m_socket->write(out) > 0)
                m_socket->flush();
        }
        if (!m_failure.isEmpty()) {
            m_over = true;
            m_timer.stop();
            m_socket->abort();
            m_session.closeAll();
        }
        dispatch();
    }
    void dispatch()
    {
        for (const auto &stream : m_session.takeActive()) {
            auto &call = static_cast<ClientCall &>(*stream);
            while (call.ended && !m_abandoned) {
                const auto message = m_session.takeMessage(call, m_options.maxMessageBytes);
                if (!message)
                    complete(call, fail(message.error()));
                else if (*message)
                    call.received(**message);
                else if (call.closed || call.remoteEnded)
                    complete(call, outcome(call));
                else
                    break;
            }
        }
    }
    Result<void> outcome(const ClientCall &call) const
    {
        const QByteArray status = call.header("grpc-status");
        if (status == "0")
            return {};
        if (!status.isEmpty()) {
            const QByteArray message = QByteArray::fromPercentEncoding(call.header("grpc-message"));
            return fail(statusError(Code(status.toInt()), QString::fromUtf8(message)));
        }
        const QString reason = call.remoteEnded
                                   ? QStringLiteral("not a gRPC response (HTTP status %1)")
                                         .arg(QLatin1String(call.header(":status")))
                               : m_failure.isEmpty() ? QStringLiteral("the server reset the stream")
                                                     : m_failure;
        return fail(
            !m_connected || call.refused ? code::unreachable : code::unknownOutcome,
            m_url + QStringLiteral(": ") + reason);
    }
    void expire(const std::shared_ptr<ClientCall> &call)
    {
        const QString &kind = m_connected ? code::deadline : code::unreachable;
        complete(*call, fail(kind, m_url + QStringLiteral(": timed out waiting for a response")));
    }
    void complete(ClientCall &call, const Result<void> &result)
    {
        const auto ended = std::exchange(call.ended, nullptr);
        call.deadline.reset();
        cancel(call);
        if (ended && !m_abandoned)
            ended(result);
    }

    Channel::Options m_options;
    QSslSocket *m_socket = new QSslSocket;
    Session m_session;
    QTimer m_timer; ///< for connecting, then for pings
    QTimer m_flush;
    QString m_url;
    QString m_failure;
    bool m_isLocal = false;
    bool m_connected = false;
    bool m_pinged = false;
    bool m_over = false;
    bool m_abandoned = false;
};

class OpenStream final : public ClientStream {
public:
    OpenStream(const std::shared_ptr<Link> &link, std::shared_ptr<ClientCall> call)
        : m_link(link)
        , m_call(std::move(call))
    {
    }
    ~OpenStream() override
    {
        if (const auto link = m_link.lock(); link && m_call->ended)
            link->cancel(*m_call);
    }
    void send(const QByteArray &message) override
    {
        if (const auto link = m_link.lock(); link && m_call->ended)
            link->send(*m_call, message, false);
    }
    void sendLast(const QByteArray &message) override
    {
        if (const auto link = m_link.lock(); link && m_call->ended)
            link->send(*m_call, message, true);
    }

private:
    std::weak_ptr<Link> m_link;
    std::shared_ptr<ClientCall> m_call;
};

} // namespace

class Channel::Private {
public:
    Endpoint endpoint;
    Options options;
    QByteArray authority;
    std::vector<std::shared_ptr<Link>> links; ///< the last one takes new calls

    std::shared_ptr<Link>
    start(const std::shared_ptr<ClientCall> &call, const QByteArray &path, const CallOptions &with)
    {
        Headers headers{
            {QByteArrayLiteral(":method"), QByteArrayLiteral("POST")},
            {QByteArrayLiteral(":scheme"), QByteArray(endpoint.isHttps() ? "https" : "http")},
            {QByteArrayLiteral(":path"), path},
            {QByteArrayLiteral(":authority"), authority},
            {QByteArrayLiteral("content-type"), QByteArrayLiteral("application/grpc")},
            {QByteArrayLiteral("te"), QByteArrayLiteral("trailers")}};
        headers.insert(headers.end(), with.metadata.begin(), with.metadata.end());
        if (!links.empty() && links.back()->start(call, headers, with.timeoutMs))
            return links.back();
        std::erase_if(
            links, [](const auto &link) { return link->isOver() && link.use_count() == 1; });
        links.push_back(std::make_shared<Link>(options));
        links.back()->start(call, headers, with.timeoutMs);
        links.back()->connectTo(endpoint);
        return links.back();
    }
};

Channel::Channel(const Endpoint &endpoint, const Options &options)
    : d(std::make_shared<Private>())
{
    d->endpoint = endpoint;
    d->options = options;
    d->authority = endpoint.url().section(QLatin1String("://"), 1).toUtf8();
}

Channel::Channel(const QString &socketPath, qsizetype maxMessageBytes)
    : Channel(Endpoint{kUnixScheme, socketPath}, Options{.maxMessageBytes = maxMessageBytes})
{
    d->authority = "localhost";
}

Channel::~Channel()
{
    for (const auto &link : d->links)
        link->abandon();
}

void Channel::call(
    const QByteArray &path, const QByteArray &request, const CallOptions &options,
    std::function<void(const Result<QByteArray> &)> done)
{
    const auto call = std::make_shared<ClientCall>();
    const auto response = std::make_shared<std::optional<QByteArray>>();
    call->received = [response](const QByteArray &message) { *response = message; };
    call->ended = [response, done = std::move(done)](const Result<void> &result) {
        if (!result)
            return done(fail(result.error()));
        if (!*response)
            return done(fail(statusError(Code::Internal, QStringLiteral("grpc: empty response"))));
        done(**response);
    };
    d->start(call, path, options)->send(*call, request, true);
}

std::unique_ptr<ClientStream> Channel::open(
    const QByteArray &path, const CallOptions &options,
    std::function<void(const QByteArray &)> received,
    std::function<void(const Result<void> &)> ended)
{
    const auto call = std::make_shared<ClientCall>();
    call->received = std::move(received);
    call->ended = std::move(ended);
    return std::make_unique<OpenStream>(d->start(call, path, options), call);
}

} // namespace qd::grpc
