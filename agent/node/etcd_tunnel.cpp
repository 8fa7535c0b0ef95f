// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/etcd_tunnel.h"

#include "agent/store/etcd_api/event_json.h"
#include "agent/store/etcd_api/service.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/worker_membership.h"

#include <QNetworkProxy>
#include <QTcpServer>

namespace qd::node {
namespace {

constexpr qint64 kTunnelBufferBytes = 64 * 1024;
constexpr int kTunnelOpenMs = 5'000;
constexpr int kTunnelLingerMs = 30'000;
/// A new client waits this long for a failover.
constexpr int kTunnelAttempts = 20;
constexpr int kTunnelRetryMs = 100;

/// Closes the socket once its output is sent, or after a time limit.
void closeAndDelete(QTcpSocket *socket)
{
    QObject::connect(socket, &QTcpSocket::disconnected, socket, &QObject::deleteLater);
    QTimer::singleShot(kTunnelLingerMs, socket, &QObject::deleteLater);
    socket->disconnectFromHost();
    if (socket->state() == QAbstractSocket::UnconnectedState)
        socket->deleteLater();
}

/// Copies both ways with back-pressure. The socket owns the stream and deletes itself at the end.
void spliceSocket(QTcpSocket *socket, const std::shared_ptr<rpc::Stream> &stream)
{
    stream->setAutoCredit(false);
    const auto forward = [socket, stream] {
        const bool isClosed = socket->state() == QAbstractSocket::UnconnectedState;
        if (socket->bytesAvailable() > 0 && (isClosed || stream->queued() < kTunnelBufferBytes))
            stream->write(socket->readAll());
        if (isClosed)
            stream->end();
    };
    QObject::connect(socket, &QTcpSocket::readyRead, socket, forward);
    QObject::connect(socket, &QTcpSocket::disconnected, socket, forward);
    QObject::connect(socket, &QTcpSocket::bytesWritten, stream.get(), &rpc::Stream::consumed);
    QObject::connect(stream.get(), &rpc::Stream::drained, socket, [socket] {
        if (socket->bytesAvailable() > 0)
            QMetaObject::invokeMethod(socket, &QTcpSocket::readyRead, Qt::QueuedConnection);
    });
    QObject::connect(stream.get(), &rpc::Stream::received, socket, [socket](const QByteArray &in) {
        if (socket->state() == QAbstractSocket::ConnectedState)
            socket->write(in);
    });
    QObject::connect(
        stream.get(), &rpc::Stream::ended, socket, [socket] { closeAndDelete(socket); });
    forward();
}

void refuseEtcdClient(QTcpSocket *client, bool encrypted, const QString &reason)
{
    client->readAll(); // unread input would turn the close into a reset
    const QByteArray body = etcd::messageJson(reason.toUtf8());
    if (!encrypted && client->state() == QAbstractSocket::ConnectedState)
        client->write(
            "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\n"
            "Connection: close\r\nContent-Length: " +
            QByteArray::number(body.size()) + "\r\n\r\n" + body);
    closeAndDelete(client);
}

} // namespace

control::Feature serveEtcdTunnels(rpc::Methods &methods, etcd::Service &etcd)
{
    auto sockets = std::make_unique<QObject>();
    const auto counts = std::make_shared<QHash<QString, int>>();
    rpc::serve(methods, api::kWorkerEtcd, [&etcd, owner = sockets.get(), counts](const auto &call) {
        const QString worker = call.caller().identity.nodeId;
        if (counts->value(worker) >= kMaxEtcdTunnels)
            return call.reply(fail(
                code::limit,
                QStringLiteral("This worker has %1 etcd connections.").arg(kMaxEtcdTunnels)));
        const auto descriptor = etcd.openRelayed(call.caller().identity.name, call->tls);
        if (!descriptor)
            return call.reply(fail(descriptor.error()));
        auto *const socket = new QTcpSocket(owner);
        socket->setSocketDescriptor(*descriptor);
        socket->setReadBufferSize(kTunnelBufferBytes);
        ++(*counts)[worker];
        QObject::connect(socket, &QObject::destroyed, [counts, worker] {
            if (--(*counts)[worker] == 0)
                counts->remove(worker);
        });
        if (const auto stream = call.raw()->stream())
            spliceSocket(socket, stream);
        else
            socket->deleteLater();
    });
    return sockets;
}

EtcdTunnelListener::EtcdTunnelListener(Voter voter)
    : m_voter(std::move(voter))
{
}

Result<void> EtcdTunnelListener::listen(const http::Place &place)
{
    auto *const server = new QTcpServer(this);
    server->setProxy(QNetworkProxy::NoProxy);
    if (!server->listen(place.address, place.port))
        return fail(
            code::io, QStringLiteral("cannot listen on %1 port %2: %3")
                          .arg(place.address.toString())
                          .arg(place.port)
                          .arg(server->errorString()));
    connect(server, &QTcpServer::newConnection, this, [this, server, tls = place.encrypted] {
        while (QTcpSocket *const client = server->nextPendingConnection()) {
            client->setReadBufferSize(kTunnelBufferBytes);
            client->setSocketOption(QAbstractSocket::LowDelayOption, 1);
            client->setSocketOption(QAbstractSocket::KeepAliveOption, 1);
            if (server->children().size() > 2 * kMaxEtcdTunnels)
                delete client; // descriptors must remain for the agent's own work
            else
                open(client, tls, kTunnelAttempts);
        }
    });
    return {};
}

void EtcdTunnelListener::open(QTcpSocket *client, bool encrypted, int attempts)
{
    const auto voter = m_voter();
    if (!voter && attempts == 0)
        return refuseEtcdClient(client, encrypted, QStringLiteral("No voter is reachable."));
    if (!voter)
        return QTimer::singleShot(kTunnelRetryMs, client, [this, client, encrypted, attempts] {
            open(client, encrypted, attempts - 1);
        });
    const auto held = std::make_shared<std::shared_ptr<rpc::Stream>>();
    *held = voter->open(
        api::kWorkerEtcd.name, api::toMap(api::EtcdTunnel{encrypted}), kTunnelOpenMs,
        [held, encrypted, client = QPointer(client)](const Result<QCborMap> &opened) {
            const auto stream = std::exchange(*held, nullptr);
            if (client && opened)
                spliceSocket(client, stream);
            else if (client)
                refuseEtcdClient(client, encrypted, opened.error().text());
        });
}

} // namespace qd::node
