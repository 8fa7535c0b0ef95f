// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/http_fleetd.h"

#include "shared/base/host_port.h"
#include "shared/net/http/fetch.h"

#include <QLocalSocket>
#include <QNetworkProxy>
#include <QSslSocket>

namespace qd::fleetctl {

namespace {

/// The answer, read to its end.
Result<Reply> converse(QIODevice &socket, const QByteArray &request, int timeoutMs)
{
    socket.write(request);
    http::AnswerReader reader(false);
    Reply out;
    while (!reader.isComplete()) {
        if (!socket.waitForReadyRead(timeoutMs)) {
            if (reader.ended())
                break;
            return fail(code::deadline, socket.errorString());
        }
        const auto part = reader.feed(socket.readAll());
        if (!part)
            return fail(part.error());
        out.body += *part;
    }
    out.status = reader.head().status;
    return out;
}

} // namespace

bool isLocal(const QUrl &endpoint)
{
    return endpoint.scheme() == QLatin1String("unix") || endpoint.scheme() == QLatin1String("file");
}

Result<void> checkEndpoint(const QUrl &url)
{
    const auto refuse = [&url](const char *why) {
        return fail(
            code::badInput, QStringLiteral("Unable to use endpoint \"%1\": %2")
                                .arg(url.toString(), QLatin1String(why)));
    };
    if (isLocal(url)) {
        if (!url.host().isEmpty() || url.path().isEmpty())
            return refuse("expected unix:///path for a socket");
    } else if (url.scheme() != QLatin1String("http") && url.scheme() != QLatin1String("https")) {
        return refuse("URL scheme undefined");
    } else if (url.host().isEmpty()) {
        return refuse("the URL has no host");
    }
    return {};
}

QUrl fleetdAt(QUrl endpoint)
{
    constexpr int kFleetd = 49153;
    const int port = endpoint.port();
    if (endpoint.scheme() == QLatin1String("http") && (port == 2379 || port == 4001))
        endpoint.setPort(kFleetd);
    return endpoint;
}

QByteArray requestText(
    const QUrl &endpoint, const QByteArray &method, const QString &path, const QByteArray &body)
{
    const QByteArray host =
        isLocal(endpoint) ? QByteArray("domain-sock") : formatHost(endpoint.host()).toUtf8();
    const QByteArray target = "/fleet/v1" + path.toUtf8();
    const QByteArray fields = "User-Agent: fleetctl/" QD_VERSION "\r\nConnection: close\r\n";
    if (body.isEmpty())
        return http::formatRequest(method, target, host, fields);
    return http::formatRequest(
        method, target, host, fields + "Content-Type: application/json\r\n", body);
}

Result<std::unique_ptr<HttpFleetd>> HttpFleetd::at(Setup setup)
{
    if (const auto good = checkEndpoint(setup.endpoint); !good)
        return fail(good.error());
    return std::unique_ptr<HttpFleetd>(new HttpFleetd(std::move(setup)));
}

Result<Reply> HttpFleetd::ask(const QByteArray &method, const QString &path, const QByteArray &body)
{
    const QUrl &url = m_setup.endpoint;
    const QByteArray request = requestText(url, method, path, body);
    if (isLocal(url)) {
        QLocalSocket socket;
        socket.connectToServer(url.path());
        if (!socket.waitForConnected(m_setup.timeoutMs))
            return fail(
                code::unreachable,
                QStringLiteral("dial unix %1: %2").arg(url.path(), socket.errorString()));
        return converse(socket, request, m_setup.timeoutMs);
    }
    const bool encrypted = url.scheme() == QLatin1String("https");
    QSslSocket socket;
    socket.setProxy(QNetworkProxy::NoProxy);
    socket.setSslConfiguration(m_setup.tls);
    const auto port = quint16(url.port(encrypted ? 443 : 80));
    if (encrypted)
        socket.connectToHostEncrypted(url.host(), port);
    else
        socket.connectToHost(url.host(), port);
    const bool connected = encrypted ? socket.waitForEncrypted(m_setup.timeoutMs)
                                     : socket.waitForConnected(m_setup.timeoutMs);
    if (!connected)
        return fail(
            code::unreachable, QStringLiteral("dial tcp %1:%2: %3")
                                   .arg(formatHost(url.host()))
                                   .arg(port)
                                   .arg(socket.errorString()));
    return converse(socket, request, m_setup.timeoutMs);
}

} // namespace qd::fleetctl
