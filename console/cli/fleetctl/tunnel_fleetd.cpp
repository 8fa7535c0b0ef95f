// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/tunnel_fleetd.h"

#include "console/cli/fleetctl/http_fleetd.h"
#include "console/cli/fleetctl/remote_run.h"
#include "console/cli/fleetctl/wait.h"
#include "shared/net/http/exchange.h"

namespace qd::fleetctl {

Result<std::unique_ptr<TunnelFleetd>>
TunnelFleetd::at(const QUrl &endpoint, int timeoutMs, Ssh &ssh)
{
    if (const auto good = checkEndpoint(endpoint); !good)
        return fail(good.error());
    if (endpoint.scheme() == QLatin1String("https"))
        return fail(
            code::badInput, QStringLiteral("a tunnel supports only http:// and unix:// endpoints; "
                                           "SSH already encrypts the traffic"));
    const auto server = ssh.tunnel();
    if (!server)
        return fail(server.error().during(QStringLiteral("failed initializing SSH client")));
    return std::unique_ptr<TunnelFleetd>(new TunnelFleetd(endpoint, timeoutMs, **server));
}

Result<Reply>
TunnelFleetd::ask(const QByteArray &method, const QString &path, const QByteArray &body)
{
    const auto channel =
        isLocal(m_endpoint)
            ? m_server.run(QStringLiteral("fleetctl fd-forward ") + shellWord(m_endpoint.path()))
            : m_server.reach(m_endpoint.host(), quint16(m_endpoint.port(80)));
    http::AnswerReader reader(false);
    Reply out;
    QByteArray complaint; // such as that there is no fleetctl
    Outcome<Result<void>> outcome;
    using ssh::Channel;
    QObject::connect(channel.get(), &Channel::received, [&](const QByteArray &bytes) {
        const auto part = reader.feed(bytes);
        if (part)
            out.body += *part;
        if (!part || reader.isComplete())
            outcome.settle(part ? Result<void>() : fail(part.error()));
    });
    QObject::connect(
        channel.get(), &Channel::complained, [&](const QByteArray &bytes) { complaint += bytes; });
    QObject::connect(channel.get(), &Channel::ended, [&](int, const Error &trouble) {
        QString why = complaint.isEmpty() ? trouble.text() : QString::fromUtf8(complaint).trimmed();
        if (why.isEmpty())
            why = QStringLiteral("the remote end closed the connection");
        outcome.settle(reader.ended() ? Result<void>() : fail(code::unreachable, why));
    });
    QTimer limit;
    QObject::connect(&limit, &QTimer::timeout, [&] {
        outcome.settle(fail(code::deadline, QStringLiteral("timed out waiting for a response")));
    });
    limit.start(m_timeoutMs);
    channel->write(requestText(m_endpoint, method, path, body));
    const Result<void> how = outcome.wait();
    if (!how)
        return fail(how.error());
    out.status = reader.head().status;
    return out;
}

} // namespace qd::fleetctl
