// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/lost_servers.h"

#include "agent/kube/core/service_endpoints.h"
#include "shared/async/run_all.h"
#include "shared/async/run_each.h"
#include "shared/async/timeout.h"

#include <QNetworkProxy>
#include <QTcpSocket>

namespace qd::ingress {
namespace {

/// Long enough for TCP to send a second SYN.
constexpr std::chrono::milliseconds kReachTimeout{1500};

/// One refusal at the discard port, which no application notices, vouches for the whole node. A
/// policy may drop that, so only silence at a server's own port counts against it.
Task<> collectLost(QStringList servers, QSet<QString> *lost)
{
    const QString discard = servers.first().section(u':', 0, 0) + ":9";
    if (const auto refused = co_await knock(discard))
        co_return {};
    auto all = runEach<bool>(servers, knock);
    QD_CO_TRY_ASSIGN(results, co_await all);
    for (const auto &[server, reached] : *results) {
        if (!reached)
            lost->insert(server);
    }
    co_return {};
}

} // namespace

Task<bool> knock(QString server)
{
    // The task resumes inside the socket's signal.
    const QScopedPointer<QTcpSocket, QScopedPointerDeleteLater> socket(new QTcpSocket);
    socket->setProxy(QNetworkProxy::NoProxy);
    auto connecting = fromCallback<bool>([&](const auto &done) {
        QObject::connect(
            socket.get(), &QTcpSocket::connected, [done] { done(Result<bool>(false)); });
        QObject::connect(
            socket.get(), &QTcpSocket::errorOccurred, [done](QTcpSocket::SocketError why) {
                done(
                    why == QTcpSocket::NetworkError
                        ? fail(code::unreachable, "No route")
                        : Result<bool>(why == QTcpSocket::ConnectionRefusedError));
            });
        socket->connectToHost(server.section(u':', 0, 0), server.section(u':', 1).toUShort());
    });
    auto limited = withTimeout(std::move(connecting), kReachTimeout);
    co_return co_await limited;
}

RemoteServers remoteServersOf(const Table &table, const kube::State &state, const QString &self)
{
    RemoteServers servers;
    for (const Route &route : table.routes) {
        const kube::Key service{kube::Kind::Service, route.backend.ns, route.backend.service};
        const auto ready = kube::readyEndpoints(state, service, route.backend.port);
        for (const kube::ReadyEndpoint &endpoint : ready.value_or(QList<kube::ReadyEndpoint>())) {
            const QString server = endpoint.address + u':' + QString::number(endpoint.port);
            if (!endpoint.node.isEmpty() && endpoint.node != self && isServerAddress(server))
                servers[endpoint.node] += server;
        }
    }
    return servers;
}

Task<QSet<QString>> findLostServers(RemoteServers servers)
{
    QSet<QString> lost;
    std::vector<Task<>> nodes;
    for (const QSet<QString> &ofNode : std::as_const(servers))
        nodes.push_back(collectLost(ofNode.values(), &lost));
    auto all = runAllOrFail(std::move(nodes));
    QD_CO_TRY(co_await all);
    co_return lost;
}

} // namespace qd::ingress
