// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/bridge.h"

namespace qd::ssh {

void bridge(
    std::unique_ptr<Channel> owned, std::unique_ptr<QLocalSocket> ownedSocket, QObject *owner)
{
    Channel *const channel = owned.release();
    QLocalSocket *const socket = ownedSocket.release();
    channel->setParent(owner);
    socket->setParent(channel);
    const auto pass = [channel, socket] { channel->write(socket->readAll()); };
    QObject::connect(socket, &QLocalSocket::readyRead, channel, pass);
    QObject::connect(channel, &Channel::received, socket, [socket](const QByteArray &bytes) {
        socket->write(bytes);
    });
    QObject::connect(socket, &QLocalSocket::disconnected, channel, &Channel::endInput);
    QObject::connect(channel, &Channel::ended, channel, [channel, socket] {
        // Deliver the last bytes before the socket is destroyed.
        QObject::connect(socket, &QLocalSocket::disconnected, channel, &QObject::deleteLater);
        socket->disconnectFromServer();
        if (socket->state() == QLocalSocket::UnconnectedState)
            channel->deleteLater();
    });
    if (socket->state() != QLocalSocket::ConnectedState)
        channel->endInput(); // nobody is there
    else if (socket->bytesAvailable() > 0)
        pass();
}

} // namespace qd::ssh
