// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/router_proxy.h"

#include "shared/base/json_text.h"
#include "shared/net/http/client.h"
#include "shared/net/http/fetch.h"
#include "shared/net/http/site_guard.h"

namespace qd::balancer {
namespace {

constexpr int kMaxRouterAttempts = 3;
constexpr int kSuspectMs = 10'000;

http::Response routerError(int status, const char *message)
{
    return jsonResponse(status, {{"error", message}});
}

/// The forwarded request's header fields, except Host and Content-Length.
QByteArray forwardedFields(const http::Request &request, const RouterFrontend &frontend)
{
    QByteArrayList dropped{
        "connection",
        "keep-alive",
        "proxy-authorization",
        "proxy-connection",
        "te",
        "trailer",
        "transfer-encoding",
        "upgrade",
        "content-length",
        "expect",
        "host",
        "x-forwarded-for"};
    for (const QByteArray &name : request.field("Connection").toByteArray().split(','))
        dropped.append(name.trimmed().toLower());
    QByteArray out;
    QByteArray chain;
    for (const http::Field &field : request.fields) {
        const QByteArray name = field.name.toByteArray().toLower();
        if (!frontend.trustsForwardHeaders &&
            (name.startsWith("x-forwarded-") || name == "forwarded" || name == "x-real-ip"))
            continue;
        if (name == "x-forwarded-for")
            chain.append(field.value).append(", ");
        if (!dropped.contains(name))
            out.append(field.name).append(": ").append(field.value).append("\r\n");
    }
    const auto add = [&](const char *name, QByteArrayView value) {
        if (!frontend.trustsForwardHeaders || request.field(name).isNull())
            out.append(name).append(": ").append(value).append("\r\n");
    };
    add("X-Forwarded-Proto", "http");
    add("X-Forwarded-Host", request.field("Host"));
    out += "X-Forwarded-For: " + chain + request.client->address() + "\r\nConnection: close\r\n";
    return out;
}

} // namespace

/// One request on its way. The answer owns it, so it ends when the client leaves.
class RouterProxy::Transfer : public std::enable_shared_from_this<Transfer> {
public:
    explicit Transfer(RouterProxy &proxy)
        : m_proxy(proxy)
    {
    }

    http::Answer answer;
    http::Method method = http::Method::Get;
    QByteArray methodName;
    QByteArray target;
    QByteArray host; ///< empty: the server's
    QByteArray fields;
    std::optional<QByteArray> body;
    http::Exchange::Times times;
    QList<QUrl> servers; ///< the first is being tried

    void attempt()
    {
        const QUrl &url = servers.first();
        const bool isEncrypted = url.scheme() == u"https";
        http::Exchange::Place place{url.host(), quint16(url.port(isEncrypted ? 443 : 80))};
        if (isEncrypted)
            place.tls = QSslConfiguration::defaultConfiguration();
        const QByteArray name =
            host.isEmpty() ? url.authority(QUrl::FullyEncoded).toLatin1() : host;
        m_exchange.reset(new http::Exchange(
            place, http::formatRequest(methodName, target, name, fields, body), times,
            {guarded(&Transfer::begin), guarded(&Transfer::relay), guarded(&Transfer::finish)}));
    }

private:
    template <class... Arguments>
    std::function<void(Arguments...)> guarded(void (Transfer::*handler)(Arguments...))
    {
        return [weak = weak_from_this(), handler](Arguments... arguments) {
            if (const auto self = weak.lock())
                (*self.*handler)(arguments...);
        };
    }

    void begin(const http::AnswerReader::Head &head)
    {
        m_hasBegun = true;
        if (head.status == 204 || head.status == 304)
            return answer.send({head.status, head.fields, {}});
        const QByteArray length = "Content-Length: " + QByteArray::number(head.length) + "\r\n";
        answer.begin(head.status, head.length >= 0 ? length + head.fields : head.fields);
    }

    void relay(const QByteArray &part)
    {
        if (answer.part(part))
            return;
        m_exchange->pause();
        answer.whenRoom(guarded(&Transfer::resume));
    }

    void resume() { m_exchange->resume(); }

    void finish(const Result<void> &how)
    {
        if (how)
            return answer.end();
        const QUrl failed = servers.takeFirst();
        m_proxy.m_log.write(Severity::Warning, failed.toString() + ": " + how.error().text());
        if (m_hasBegun)
            return answer.abort();
        const bool hasTimedOut = how.error().code == code::deadline;
        const bool wasReceived = m_exchange->isHandedOver();
        if (!wasReceived)
            m_proxy.m_suspects.insert(failed, m_proxy.m_clock.elapsed() + kSuspectMs);
        if (!servers.isEmpty() && (!wasReceived || http::onlyReads(method)))
            return attempt();
        answer.send(
            hasTimedOut && wasReceived ? routerError(504, "the server did not respond in time")
                                       : routerError(502, "the server cannot be reached"));
    }

    RouterProxy &m_proxy;
    QScopedPointer<http::Exchange, QScopedPointerDeleteLater> m_exchange;
    bool m_hasBegun = false;
};

RouterProxy::RouterProxy(const CommandLog &log, int dialMs, int readMs)
    : m_log(log)
    , m_defaults{dialMs, readMs}
{
    m_clock.start();
}

void RouterProxy::setTable(RoutingTable table)
{
    m_turns.removeIf([&](const auto &turn) { return !table.backends.contains(turn.key()); });
    m_table = std::move(table);
}

QList<QUrl> RouterProxy::serversInTurn(const QString &backendId, const RouterBackend &backend)
{
    m_suspects.removeIf(
        [this](const auto &suspect) { return suspect.value() < m_clock.elapsed(); });
    QList<QUrl> servers = backend.servers;
    const auto suspects =
        std::stable_partition(servers.begin(), servers.end(), [this](const QUrl &url) {
            return !m_suspects.contains(url);
        });
    const auto end = suspects == servers.begin() ? servers.end() : suspects;
    std::rotate(
        servers.begin(),
        servers.begin() + qsizetype(m_turns[backendId]++ % quint64(end - servers.begin())), end);
    return servers.mid(0, kMaxRouterAttempts);
}

void RouterProxy::handle(const http::Request &request, const http::Answer &answer)
{
    if (!m_table)
        return answer.send(routerError(503, "the routes have not been loaded yet"));
    const auto header = [&](const QByteArray &name) {
        return QString::fromUtf8(request.field(name));
    };
    const RouterFrontend *const frontend = m_table->find(
        {QString::fromLatin1(request.methodName), header("Host"), QString::fromUtf8(request.path),
         header});
    if (frontend == nullptr)
        return answer.send(routerError(404, "not found"));
    if (frontend->isRefused)
        return answer.send(routerError(501, "the frontend has an unsupported setting"));
    if (header("Upgrade").compare(u"websocket", Qt::CaseInsensitive) == 0)
        return answer.send(routerError(501, "WebSocket is not supported"));
    if (frontend->maxBodyBytes > 0 && request.body.size() > frontend->maxBodyBytes)
        return answer.send(routerError(413, "the request body is too large"));
    const RouterBackend backend = m_table->backends.value(frontend->backendId);
    if (backend.servers.isEmpty())
        return answer.send(routerError(500, "the backend has no servers"));

    const auto transfer = std::make_shared<Transfer>(*this);
    transfer->answer = answer;
    transfer->method = request.method;
    transfer->methodName.append(request.methodName);
    transfer->target.append(request.path)
        .append(request.query.isEmpty() ? "" : "?")
        .append(request.query);
    if (frontend->passesHost)
        transfer->host = request.field("Host").toByteArray();
    transfer->fields = forwardedFields(request, *frontend);
    if (!request.body.isEmpty() || !http::onlyReads(request.method))
        transfer->body = request.body.toByteArray();
    const int readMs = backend.readMs > 0 ? backend.readMs : m_defaults.readMs;
    transfer->times = {backend.dialMs > 0 ? backend.dialMs : m_defaults.dialMs, readMs, readMs};
    transfer->servers = serversInTurn(frontend->backendId, backend);
    answer.hold(transfer);
    transfer->attempt();
}

http::Response jsonResponse(int status, const QJsonObject &object)
{
    return {status, "Content-Type: application/json\r\n", compactJson(object)};
}

} // namespace qd::balancer
