// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/commands.h"
#include "agent/network/balancer/router_api.h"
#include "agent/network/balancer/router_proxy.h"
#include "shared/base/invalid.h"
#include "shared/net/http/server.h"
#include "shared/net/http/site_guard.h"
#include "shared/net/http/url.h"
#include "shared/os/open_files.h"

#include <QCoreApplication>
#include <QJsonArray>

namespace qd::balancer {
namespace {

constexpr std::chrono::seconds kRouterRetry(1);

const QList<Flag> kRouterFlags = {
    {"etcd", "URL", "an etcd endpoint; repeatable (default: as etcdctl)"},
    {"etcdKey", "KEY", "the prefix of the keys (default vulcand)"},
    {"etcdCaFile", "FILE", "the authorities to trust"},
    {"etcdCertFile", "FILE", "the client's certificate"},
    {"etcdKeyFile", "FILE", "its key"},
    {"etcdUsername", "NAME", "an etcd user"},
    {"etcdPassword", "PASSWORD", "that user's password"},
    {"interface", "ADDRESS", "where requests are accepted (default: every address)"},
    {"port", "PORT", "(default 8181)"},
    {"apiInterface", "ADDRESS", "where the API listens (default 127.0.0.1)"},
    {"apiPort", "PORT", "(default 8182)"},
    {"endpointDialTimeout", "TIME", "to connect to a server (default 5s)"},
    {"endpointReadTimeout", "TIME", "to wait for a server (default 50s)"},
    {"serverReadTimeout", "TIME", "for a client to send its request (default 60s)"},
    {"serverWriteTimeout", "TIME", "to wait for a client to read (default 60s)"},
    {"maxConnections", "N", "clients at once (default 1024)"},
    {"maxBodyBytes", "N", "of a request, which is held in memory (default 1048576)"},
    {"log", "console", "the log goes to standard error"},
    {"logSeverity", "LEVEL", "INFO, WARN (default) or ERROR"}};

int apiStatusOf(const Error &error)
{
    if (error.code == code::badInput || error.code == code::unsupported ||
        error.code == code::limit)
        return 400;
    return error.code == code::notFound ? 404 : error.code == code::conflict ? 409 : 503;
}

Result<void> listenAt(http::Server &server, const QString &address, const Result<int> &port)
{
    const QHostAddress parsed = address.isEmpty()
                                    ? QHostAddress::AnyIPv4
                                    : QHostAddress(address == u"localhost" ? "127.0.0.1" : address);
    if (parsed.isNull())
        return invalid(
            QStringLiteral("invalid interface \"%1\"; expected an IP address").arg(address));
    return port.and_then([&](int number) { return server.listen(parsed, quint16(number)); });
}

class Router : public QObject {
public:
    Result<void> start(const Flags &flags)
    {
        QList<int> times;
        const std::pair<const char *, const char *> timeouts[] = {
            {"endpointDialTimeout", "5s"},
            {"endpointReadTimeout", "50s"},
            {"serverReadTimeout", "60s"},
            {"serverWriteTimeout", "60s"}};
        for (const auto &[name, fallback] : timeouts) {
            const auto time = parseDurationMs(flags.text(name, fallback));
            if (!time)
                return fail(time.error().during(u'-' + QString(name)));
            times.append(*time);
        }
        m_prefix =
            u'/' + flags.text("etcdKey", "vulcand").split(u'/', Qt::SkipEmptyParts).join(u'/');
        if (m_prefix == u"/" || flags.text("log", "console") != u"console")
            return invalid(
                m_prefix == u"/" ? "-etcdKey must name a directory" : "-log must be console");
        const auto connections = flags.number("maxConnections", 1024, 1, 1'000'000);
        const auto bodyBytes = flags.number("maxBodyBytes", 1 << 20, 0, 1 << 30);
        if (!connections || !bodyBytes)
            return fail((connections ? bodyBytes : connections).error());
        const QString user = flags.text("etcdUsername");
        auto etcd = EtcdKeys::create(
            {flags.value("etcd"),
             "http",
             {flags.text("etcdCertFile"), flags.text("etcdKeyFile"), flags.text("etcdCaFile")},
             user.isEmpty() ? user : user + u':' + flags.text("etcdPassword")});
        QD_TRY(etcd);
        m_etcd = std::move(*etcd);
        m_proxy.emplace(m_log, times[0], times[1]);
        m_server.emplace(
            std::bind_front(&RouterProxy::handle, &*m_proxy), http::Limits{
                                                                  .bodyBytes = *bodyBytes,
                                                                  .connections = *connections,
                                                                  .requestMs = times[2],
                                                                  .stalledMs = times[3]});
        return m_log.setLevel(flags.text("logSeverity", "WARN"))
            .and_then([&] {
                return listenAt(
                    *m_server, flags.text("interface"), flags.number("port", 8181, 1, 65535));
            })
            .and_then([&] {
                return listenAt(
                    m_api, flags.text("apiInterface", "127.0.0.1"),
                    flags.number("apiPort", 8182, 1, 65535));
            })
            .map([this] { follow().spawn(this, ignore); });
    }

private:
    /// While the store cannot be read, the last routes stay in use.
    Task<> follow()
    {
        const QStringList watched{m_prefix};
        for (;;) {
            const auto listing = co_await m_etcd->list(m_prefix);
            Result<void> outcome =
                listing.map([this](const EtcdKeys::Listing &found) { apply(found.values); });
            if (outcome)
                outcome = co_await m_etcd->nextChange(watched, listing->index);
            if (outcome)
                continue;
            if (std::exchange(m_storeError, outcome.error().text()) != outcome.error().text())
                m_log.write(Severity::Error, "Cannot read the routes: " + m_storeError);
            co_await sleepFor(kRouterRetry);
        }
    }

    void apply(const KeyValues &values)
    {
        RoutingTable table = buildRoutingTable(withoutPrefix(values, m_prefix));
        for (QString &problem : table.problems) {
            if (!m_problems.contains(problem.prepend(m_prefix)))
                m_log.write(Severity::Warning, problem);
        }
        m_problems = table.problems;
        m_storeError.clear();
        m_proxy->setTable(std::move(table));
    }

    http::Response status() const
    {
        if (!m_storeError.isEmpty())
            return jsonResponse(503, {{"Status", "stale"}, {"Error", m_storeError}});
        QJsonObject out{{"Status", "ok"}};
        if (!m_problems.isEmpty())
            out["Problems"] = QJsonArray::fromStringList(m_problems);
        return jsonResponse(200, out);
    }

    http::Response severity(const http::Request &request)
    {
        http::Form form;
        Result<void> done =
            form.add(request.body).and_then([&] { return form.add(request.query); });
        if (const QByteArray *level = form.find("severity");
            done && request.method != http::Method::Get)
            done = m_log.setLevel(level != nullptr ? QString::fromUtf8(*level) : QString());
        return done ? jsonResponse(200, {{"Severity", m_log.level()}})
                    : jsonResponse(400, {{"message", done.error().text()}});
    }

    void handleApi(const http::Request &request, const http::Answer &answer)
    {
        if (!m_sites.admits(request, answer))
            return;
        const QByteArray path = http::percentDecoded(request.path).value_or(QByteArray());
        if (path == "/v2/status" || path == "/v1/status")
            return answer.send(status());
        if (path == "/v2/log/severity")
            return answer.send(severity(request));
        const QStringList segments =
            path.startsWith("/v2/") ? QString::fromUtf8(path.mid(4)).split(u'/', Qt::SkipEmptyParts)
                                    : QStringList();
        serveRouterApi(
            *m_etcd, m_prefix,
            {request.methodName.toByteArray(), segments, request.body.toByteArray()})
            .spawn(this, [answer](const Result<QJsonObject> &reply) {
                answer.send(
                    reply ? jsonResponse(200, *reply)
                          : jsonResponse(
                                apiStatusOf(reply.error()), {{"message", reply.error().text()}}));
            });
    }

    CommandLog m_log;
    QString m_prefix;
    QString m_storeError = "the routes have not been loaded yet";
    QStringList m_problems;
    std::optional<EtcdKeys> m_etcd;
    std::optional<RouterProxy> m_proxy;
    std::optional<http::Server> m_server;
    http::SiteGuard m_sites{{}, {}};
    http::Server m_api{std::bind_front(&Router::handleApi, this)};
};

} // namespace

int runRouter(const QStringList &arguments)
{
    const auto flags = Flags::parse(arguments, kRouterFlags);
    if (flags && flags->isOn("help")) {
        printHelp(
            "Usage: vulcand [FLAGS]\n\nRoutes HTTP requests as vulcand's keys in the store say.",
            kRouterFlags);
        return 0;
    }
    if (const auto raised = makeRoomForOpenFiles(); !raised)
        std::fprintf(stderr, "vulcand: %s\n", qUtf8Printable(raised.error().text()));
    Router router;
    if (const auto started =
            flags.and_then([&](const Flags &given) { return router.start(given); });
        !started) {
        std::fprintf(stderr, "vulcand: %s\n", qUtf8Printable(started.error().text()));
        return flags ? 1 : 2;
    }
    return QCoreApplication::exec();
}

} // namespace qd::balancer
