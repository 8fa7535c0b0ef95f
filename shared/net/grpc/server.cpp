// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/grpc/server.h"

#include "shared/net/grpc/session.h"

namespace qd::grpc {

namespace {

constexpr qsizetype kDrainBytes = 64 << 10;

class ClientCopy final : public http::Client {
public:
    explicit ClientCopy(const http::Client &client)
        : m_address(client.address())
        , m_name(client.certificateName())
        , m_peer(client.peer())
        , m_encrypted(client.isEncrypted())
    {
    }
    QByteArray address() const override { return m_address; }
    bool isEncrypted() const override { return m_encrypted; }
    QByteArray certificateName() const override { return m_name; }
    http::Peer peer() const override { return m_peer; }

private:
    QByteArray m_address;
    QByteArray m_name;
    http::Peer m_peer;
    bool m_encrypted;
};

struct ServerState {
    Handler handler;
    qsizetype buffered = 0;
};

class ServerConnection;

struct AcceptedCall final : Stream, ServerCall {
    std::weak_ptr<ServerConnection> connection;
    std::shared_ptr<Listener> listener;
    bool announced = false;
    bool responded = false;
    bool finished = false;
    bool behind = false;
    bool inputReported = false;

    void listen(std::shared_ptr<Listener> given) override { listener = std::move(given); }
    bool send(const QByteArray &message) override;
    void finish(Code status, const QString &message) override;
};

const Headers &responseHeaders()
{
    static const Headers kHeaders{{":status", "200"}, {"content-type", "application/grpc"}};
    return kHeaders;
}

/// Runs a session on the raw bytes of an http::Server connection, which batches the socket writes.
class ServerConnection final : public std::enable_shared_from_this<ServerConnection> {
public:
    ServerConnection(
        std::shared_ptr<ServerState> server, const http::Client &client, http::Answer answer)
        : m_server(std::move(server))
        , m_client(identify(client))
        , m_answer(std::move(answer))
        , m_session([this] {
            auto call = std::make_shared<AcceptedCall>();
            call->connection = weak_from_this();
            return call;
        })
    {
    }
    ~ServerConnection()
    {
        m_server->buffered -= m_counted;
        m_session.closeAll();
        for (const auto &stream : m_session.takeActive())
            static_cast<AcceptedCall &>(*stream).listener.reset(); // it refers to the call
    }

    void receive(const QByteArray &bytes)
    {
        if (!m_session.feed(bytes))
            return m_answer.abort();
        run();
    }

    bool send(AcceptedCall &call, const QByteArray &message)
    {
        if (isOverBudget()) {
            finish(call, Code::ResourceExhausted, overBudgetMessage());
            return true;
        }
        if (!std::exchange(call.responded, true))
            m_session.respond(call, responseHeaders(), true);
        m_session.send(call, message);
        call.behind |= call.unsent() > kPacedBytes;
        runLater();
        return !call.behind;
    }

    void finish(AcceptedCall &call, Code status, const QString &message)
    {
        call.finished = true;
        Headers trailers = call.responded ? Headers() : responseHeaders();
        trailers.emplace_back(QByteArrayLiteral("grpc-status"), QByteArray::number(int(status)));
        if (!message.isEmpty())
            trailers.emplace_back(
                "grpc-message", message.left(1'000).toUtf8().toPercentEncoding(" :,()"));
        if (call.responded)
            m_session.end(call, std::move(trailers));
        else
            m_session.respond(call, trailers, false);
        runLater();
    }

private:
    static QString overBudgetMessage()
    {
        return QStringLiteral("grpc: too much data is buffered for this connection");
    }
    bool isOverBudget()
    {
        const qsizetype now = m_session.buffered();
        m_server->buffered += now - std::exchange(m_counted, now);
        return now > kMaxConnectionBytes ||
               (m_server->buffered > kMaxServerBytes && now > kMaxRequestBytes);
    }

    /// At the end of this round of the event loop, or when the socket has room again.
    void runLater()
    {
        if (m_running || std::exchange(m_scheduled, true))
            return;
        m_answer.whenRoom([weak = weak_from_this()] {
            if (const auto self = weak.lock()) {
                self->m_scheduled = self->m_socketFull = false;
                self->run();
            }
        });
    }

    void run()
    {
        m_running = true;
        bool alive = true;
        for (bool progress = true; progress && alive && m_answer.isOpen();) {
            const auto active = m_session.takeActive();
            for (const auto &stream : active)
                advance(std::static_pointer_cast<AcceptedCall>(stream));
            QByteArray out;
            alive = m_session.drain(out, m_socketFull ? 0 : kDrainBytes);
            m_socketFull |= !m_answer.part(out);
            progress = !active.empty() || !out.isEmpty();
        }
        m_running = false;
        isOverBudget();
        m_answer.pauseInput(m_socketFull);
        if (!alive)
            m_answer.end();
        else if (m_socketFull)
            runLater();
    }

    void announce(const std::shared_ptr<AcceptedCall> &call)
    {
        http::Request request;
        request.method = http::Method::Post;
        request.client = m_client.get();
        request.fields.reserve(call->headers.size());
        call->headers.forEach([&request](QByteArrayView name, QByteArrayView value) {
            request.fields.push_back(
                {name == QByteArrayView(":authority") ? QByteArrayView("Host") : name, value});
        });
        request.path = request.field(":path");
        if (request.field(":method") == QByteArrayView("POST") &&
            request.field("content-type").startsWith("application/grpc"))
            return m_server->handler(request, m_client, call);
        call->finished = true; // everything else is served on HTTP/1.1
        m_session.respond(*call, {{":status", "505"}}, false);
    }

    void advance(const std::shared_ptr<AcceptedCall> &call)
    {
        if (!call->closed && call->hasHeaders && !std::exchange(call->announced, true))
            announce(call);
        const auto listener = call->listener;
        const auto isOpen = [&] { return listener && !call->closed && !call->finished; };
        if (isOpen() && call->behind && call->unsent() <= kPacedBytes / 2) {
            call->behind = false;
            listener->writable();
        }
        while (isOpen() && !call->behind) {
            const auto message = m_session.takeMessage(*call, kMaxRequestBytes);
            if (!message)
                finish(*call, statusOf(message.error()), message.error().message);
            else if (*message)
                listener->received(**message);
            else if (call->remoteEnded && !std::exchange(call->inputReported, true))
                listener->inputEnded();
            else
                break;
        }
        if (isOpen() && !call->in.isEmpty() && isOverBudget())
            finish(*call, Code::ResourceExhausted, overBudgetMessage());
        if (call->closed || call->finished) {
            m_session.discardInput(*call);
            call->listener.reset();
        }
    }

    std::shared_ptr<ServerState> m_server;
    std::shared_ptr<const http::Client> m_client;
    http::Answer m_answer;
    Session m_session;
    qsizetype m_counted = 0; ///< this connection's share of ServerState::buffered
    bool m_running = false;
    bool m_scheduled = false;
    bool m_socketFull = false;
};

bool AcceptedCall::send(const QByteArray &message)
{
    const auto owner = connection.lock();
    return !owner || closed || finished || owner->send(*this, message);
}

void AcceptedCall::finish(Code status, const QString &message)
{
    if (const auto owner = connection.lock(); owner && !closed && !finished)
        owner->finish(*this, status, message);
}

} // namespace

std::shared_ptr<const http::Client> identify(const http::Client &client)
{
    return std::make_shared<ClientCopy>(client);
}

http::Http2Handler serve(Handler handler)
{
    auto server = std::make_shared<ServerState>();
    server->handler = std::move(handler);
    return [server](const http::Client &client, const http::Answer &answer) {
        return [connection = std::make_shared<ServerConnection>(server, client, answer)](
                   const QByteArray &bytes) { connection->receive(bytes); };
    };
}

} // namespace qd::grpc
