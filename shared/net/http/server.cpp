// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/server.h"

#include "shared/base/log.h"
#include "shared/base/signs_of_life.h"
#include "shared/net/http/connection.h"
#include "shared/net/http/local_listener.h"
#include "shared/net/http/poller.h"

#include <QElapsedTimer>
#include <QNetworkProxy>
#include <QTcpServer>
#include <QTimer>
#include <algorithm>
#include <csignal>
#include <ctime>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unordered_map>

namespace qd::http {

namespace {

constexpr int kBacklog = 1024;
constexpr int kResumeMs = 200;
constexpr size_t kScratchBytes = 64 * 1024;

/// Hands over the bare sockets.
class Listener final : public QTcpServer {
public:
    explicit Listener(std::function<void(int)> accepted)
        : m_accepted(std::move(accepted))
    {
    }

protected:
    void incomingConnection(qintptr socket) override { m_accepted(int(socket)); }

private:
    std::function<void(int)> m_accepted;
};

/// Answers leave at once, and a client whose machine has gone is noticed within a minute.
void tune(int socket)
{
    // A socket that cannot have it works without.
    const int atOnce = 1;
    static_cast<void>(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &atOnce, sizeof atOnce));
    askForSignsOfLife(socket, 60);
}

Result<void> listening(QTcpServer &server, const QHostAddress &address, quint16 port)
{
    if (server.listen(address, port))
        return {};
    return fail(
        code::io, QStringLiteral("cannot listen on %1 port %2: %3")
                      .arg(address.toString())
                      .arg(port)
                      .arg(server.errorString()));
}

} // namespace

class Server::Private final : public ConnectionHost {
public:
    Private(Handler handler, const Limits &limits)
        : m_handler(std::move(handler))
        , m_limits(limits)
        , m_scratch(kScratchBytes)
    {
        m_clock.start();
        const int shortest = std::min({limits.requestMs, limits.idleMs, limits.stalledMs});
        m_sweep.setInterval(std::clamp(shortest / 4, 20, 1'000));
        QObject::connect(&m_sweep, &QTimer::timeout, &m_sweep, [this] { sweep(); });
        m_flush.setSingleShot(true);
        QObject::connect(&m_flush, &QTimer::timeout, &m_flush, [this] { flushAll(); });
    }
    ~Private() override
    {
        m_listeners.clear();
        m_tlsListeners.clear();
        m_localListeners.clear();
        const auto all = std::exchange(m_connections, {});
        for (const auto &[key, connection] : all)
            connection->close();
    }

    const Limits &limits() const override { return m_limits; }
    const Handler &handler() const override { return m_handler; }
    const Http2Handler &http2Handler() const override { return m_http2; }
    void setHttp2Handler(Http2Handler handler) { m_http2 = std::move(handler); }
    bool isTrusted(const Client &client, QByteArrayView input) const override
    {
        return !m_trustCheck || m_trustCheck(client, input);
    }
    void setTrustCheck(Server::TrustCheck check) { m_trustCheck = std::move(check); }
    qint64 nowMs() const override { return m_clock.elapsed(); }
    std::vector<char> &scratch() override { return m_scratch; }
    QByteArrayView dateLine() override
    {
        const std::time_t now = std::time(nullptr);
        if (now != m_dateOf) {
            m_dateOf = now;
            std::tm parts = {};
            gmtime_r(&now, &parts);
            char text[64];
            const size_t size =
                std::strftime(text, sizeof text, "Date: %a, %d %b %Y %H:%M:%S GMT\r\n", &parts);
            m_date = QByteArray(text, qsizetype(size));
        }
        return m_date;
    }
    void flushLater(const std::shared_ptr<Connection> &connection) override
    {
        m_due.push_back(connection);
        if (!m_flush.isActive())
            m_flush.start(0);
    }
    void keepsMuch() override
    {
        // One round may answer hundreds before a timer has its turn.
        if (nowMs() - m_lookedMs > m_limits.unreadMs / 4)
            endUnread(Who::Answered);
    }
    void ended(Connection &connection) override
    {
        m_connections.erase(&connection);
        if (m_connections.empty())
            m_sweep.stop();
    }

    Result<void> listen(const QHostAddress &address, quint16 port)
    {
        return listen(m_listeners, address, port, [this](int socket, Connection &connection) {
            return socketStream(m_poller, socket, connection.listener());
        });
    }
    Result<void> listenTls(const QHostAddress &address, quint16 port, const TlsContext &tls)
    {
        // OpenSSL writes to sockets as to files: one whose client has gone would end the process.
        std::signal(SIGPIPE, SIG_IGN);
        return listen(
            m_tlsListeners, address, port,
            [this, tls = tls](int socket, Connection &connection) mutable {
                tls.refresh();
                tls.setOffersHttp2(bool(m_http2));
                return tlsStream(m_poller, socket, tls, connection.listener());
            });
    }
    Result<void> listenLocal(const QString &path)
    {
        auto listener = LocalListener::open(path, [this](int socket) {
            welcome(socket, [this](int connected, Connection &connection) {
                return socketStream(m_poller, connected, connection.listener());
            });
        });
        if (!listener)
            return fail(listener.error());
        m_localListeners.push_back(std::move(*listener));
        return {};
    }
    void adoptRelayed(int socket, const QByteArray &relay, const std::optional<TlsContext> &tls)
    {
        welcome(socket, [&](int connected, Connection &connection) {
            return relayedStream(
                tls ? tlsStream(m_poller, connected, *tls, connection.listener())
                    : socketStream(m_poller, connected, connection.listener()),
                relay);
        });
    }
    quint16 port() const { return m_listeners.empty() ? 0 : m_listeners.front()->serverPort(); }
    quint16 tlsPort() const
    {
        return m_tlsListeners.empty() ? 0 : m_tlsListeners.front()->serverPort();
    }
    qsizetype connections() const { return qsizetype(m_connections.size()); }
    quint64 unreadEnded() const { return m_unreadEnded; }
    bool isValid() const { return m_poller.isValid(); }

private:
    using Listeners = std::vector<std::unique_ptr<Listener>>;
    using MakeStream = std::function<std::unique_ptr<Stream>(int socket, Connection &)>;
    enum class Who { All, Answered }; ///< the latter hold nothing that their end could call back

    Result<void>
    listen(Listeners &listeners, const QHostAddress &address, quint16 port, const MakeStream &make)
    {
        auto listener =
            std::make_unique<Listener>([this, make](int socket) { welcome(socket, make); });
        listener->setProxy(QNetworkProxy::NoProxy);
        listener->setListenBacklogSize(kBacklog);
        goOnAccepting(*listener);
        auto done = listening(*listener, address, port);
        if (done)
            listeners.push_back(std::move(listener));
        return done;
    }
    /// Out of descriptors, Qt stops accepting for good: it goes on when some may be free.
    static void goOnAccepting(QTcpServer &server)
    {
        QObject::connect(&server, &QTcpServer::acceptError, &server, [&server] {
            QTimer::singleShot(kResumeMs, &server, [&server] { server.resumeAccepting(); });
        });
    }
    void welcome(int socket, const MakeStream &make)
    {
        tune(socket);
        const auto connection = std::make_shared<Connection>(*this);
        connection->start(make(socket, *connection));
        admit(connection);
    }
    void admit(const std::shared_ptr<Connection> &connection)
    {
        const bool full = connections() >= m_limits.connections;
        m_connections.emplace(connection.get(), connection);
        if (!m_sweep.isActive())
            m_sweep.start();
        if (full)
            connection->refuse(text(503, "503 Service Unavailable: too many connections"));
    }
    void sweep()
    {
        std::vector<std::shared_ptr<Connection>> all;
        all.reserve(m_connections.size());
        for (const auto &[key, connection] : m_connections)
            all.push_back(connection);
        for (const auto &connection : all)
            connection->checkTime(nowMs());
        endUnread(Who::All);
    }
    /// Many who ask and do not read would fill the memory together, each within its own limits.
    void endUnread(Who who)
    {
        m_lookedMs = nowMs();
        const qint64 since = m_lookedMs - m_limits.unreadMs;
        std::vector<std::shared_ptr<Connection>> left;
        qsizetype bytes = 0;
        for (const auto &[key, connection] : m_connections) {
            if (connection->waitingBytes() == 0 || connection->progressMs() >= since ||
                (who == Who::Answered && connection->isAnswering()))
                continue;
            left.push_back(connection);
            bytes += connection->waitingBytes();
        }
        if (bytes > m_limits.unreadBytes)
            endOldest(std::move(left), bytes, since);
    }
    void endOldest(std::vector<std::shared_ptr<Connection>> left, qsizetype bytes, qint64 since)
    {
        std::sort(left.begin(), left.end(), [](const auto &a, const auto &b) {
            return a->progressMs() > b->progressMs();
        });
        const quint64 before = m_unreadEnded;
        // One alone may have an answer as large as it likes.
        for (; bytes > m_limits.unreadBytes && left.size() > 1; left.pop_back()) {
            bytes -= left.back()->waitingBytes();
            if (!left.back()->isLeftSince(since))
                continue;
            left.back()->close();
            ++m_unreadEnded;
        }
        if (m_unreadEnded != before)
            qCWarning(lcHttp) << "closed" << m_unreadEnded - before
                              << "connections: too many clients are not reading their responses";
    }
    void flushAll()
    {
        const auto due = std::exchange(m_due, {});
        for (const auto &connection : due)
            connection->flush();
    }

    Handler m_handler;
    Http2Handler m_http2;
    Limits m_limits;
    Server::TrustCheck m_trustCheck;
    Poller m_poller;
    QElapsedTimer m_clock;
    std::vector<char> m_scratch;
    std::time_t m_dateOf = 0;
    QByteArray m_date;
    std::unordered_map<Connection *, std::shared_ptr<Connection>> m_connections;
    std::vector<std::shared_ptr<Connection>> m_due;
    qint64 m_lookedMs = 0; ///< for what is left unread
    quint64 m_unreadEnded = 0;
    QTimer m_sweep;
    QTimer m_flush;
    Listeners m_listeners;
    Listeners m_tlsListeners;
    std::vector<std::unique_ptr<LocalListener>> m_localListeners;
};

Server::Server(Handler handler, const Limits &limits, QObject *parent)
    : QObject(parent)
    , d(std::make_unique<Private>(std::move(handler), limits))
{
}

Server::~Server() = default;

Result<void> Server::listen(const QHostAddress &address, quint16 port)
{
    if (!d->isValid())
        return fail(code::io, QStringLiteral("cannot create an epoll instance"));
    return d->listen(address, port);
}

Result<void> Server::listenTls(const QHostAddress &address, quint16 port, const TlsContext &tls)
{
    if (!d->isValid())
        return fail(code::io, QStringLiteral("cannot create an epoll instance"));
    return d->listenTls(address, port, tls);
}

Result<void> Server::listenLocal(const QString &path)
{
    if (!d->isValid())
        return fail(code::io, QStringLiteral("cannot create an epoll instance"));
    return d->listenLocal(path);
}

Result<void> Server::listen(const Place &place, const std::optional<TlsContext> &tls)
{
    if (!place.encrypted)
        return listen(place.address, place.port);
    if (tls)
        return listenTls(place.address, place.port, *tls);
    return fail(code::internal, QStringLiteral("no TLS certificate is configured"));
}

quint16 Server::tlsPort() const
{
    return d->tlsPort();
}

quint16 Server::port() const
{
    return d->port();
}

void Server::adoptRelayed(int socket, const QByteArray &relay, std::optional<TlsContext> tls)
{
    if (tls)
        tls->refresh();
    d->adoptRelayed(socket, relay, tls);
}

void Server::setTrustCheck(TrustCheck check)
{
    d->setTrustCheck(std::move(check));
}

void Server::setHttp2Handler(Http2Handler handler)
{
    d->setHttp2Handler(std::move(handler));
}

qsizetype Server::connections() const
{
    return d->connections();
}

quint64 Server::unreadEnded() const
{
    return d->unreadEnded();
}

} // namespace qd::http
