// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/security/tls_server.h"

#include "shared/base/host_port.h"

#include <QHostAddress>
#include <QNetworkProxy>
#include <QSslSocket>
#include <QTimer>
#include <algorithm>
#include <limits>

namespace qd::security {

TlsServer::TlsServer(QObject *parent)
    : QSslServer(parent)
{
    constexpr int kBacklog = 1024;
    constexpr int kResumeMs = 200;
    setProxy(QNetworkProxy::NoProxy);
    setListenBacklogSize(kBacklog);
    // Qt counts unfinished handshakes as pending connections. It stops accepting at the maximum
    // and after an error such as EMFILE, and resumes in neither case.
    setMaxPendingConnections(std::numeric_limits<int>::max());
    connect(this, &QTcpServer::acceptError, this, [this] {
        QTimer::singleShot(kResumeMs, this, [this] { resumeAccepting(); });
    });
}

void TlsServer::incomingConnection(qintptr descriptor)
{
    QSslServer::incomingConnection(descriptor);
    // The base class has made a child of it, which it hands on when the handshake is done.
    auto *const socket =
        qobject_cast<QSslSocket *>(children().isEmpty() ? nullptr : children().last());
    if (!socket || socket->socketDescriptor() != descriptor)
        return;
    watch(socket);
    limitHandshakes();
    m_handshakes.append(socket);
}

/// Closes the oldest connection that has sent nothing, or else the oldest of all.
void TlsServer::limitHandshakes()
{
    m_handshakes.removeIf([](const QPointer<QSslSocket> &socket) {
        return !socket || socket->isEncrypted() || socket->state() != QSslSocket::ConnectedState;
    });
    if (m_handshakes.size() < kMaxHandshakes)
        return;
    const auto silent =
        std::find_if(m_handshakes.cbegin(), m_handshakes.cend(), [](const auto &socket) {
            return socket->mode() == QSslSocket::UnencryptedMode;
        });
    QSslSocket *const displaced =
        m_handshakes.takeAt(silent == m_handshakes.cend() ? 0 : silent - m_handshakes.cbegin());
    displaced->abort();
    displaced->deleteLater();
}

void TlsServer::watch(QSslSocket *socket)
{
    const QString peer = formatHostPort(socket->peerAddress().toString(), socket->peerPort());
    auto *const handshake = new QObject(socket); // as long as it lasts
    connect(socket, &QSslSocket::encrypted, handshake, &QObject::deleteLater);
    const auto end = [this, socket, handshake, peer](const QString &why) {
        socket->disconnect(handshake); // once
        handshake->deleteLater();
        Q_EMIT turnedAway(peer, why);
    };
    connect(
        socket, &QSslSocket::errorOccurred, handshake,
        [socket, end](QAbstractSocket::SocketError error) {
            const bool begun = socket->mode() == QSslSocket::SslServerMode;
            if (begun || error != QAbstractSocket::RemoteHostClosedError)
                end(QStringLiteral("in the TLS handshake: ") + socket->errorString());
        });
    connect(socket, &QSslSocket::disconnected, handshake, [socket, end] {
        if (socket->bytesAvailable() > 0)
            end(QStringLiteral("the peer does not use TLS"));
    });
}

} // namespace qd::security
