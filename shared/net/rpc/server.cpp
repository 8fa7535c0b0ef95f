// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/rpc/server.h"

#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/formats/codec/error_codec.h"
#include "shared/net/rpc/server_session.h"
#include "shared/net/security/verify.h"

#include <QPointer>

namespace qd::rpc {
namespace {

constexpr int kHandshakeMs = 5'000;
/// What is buffered for a connection while the gate decides.
constexpr qint64 kUnadmittedBytes = 64 * 1024;
/// A caller that revoked or removed itself still gets the reply. New calls are refused at once.
constexpr int kLastReplyMs = 500;

QString peerText(const QSslSocket &socket)
{
    return formatHostPort(socket.peerAddress().toString(), socket.peerPort());
}

} // namespace

Server::Server(
    const security::Credentials &credentials, const About &about, const Methods &methods,
    const Limits &limits, QObject *parent)
    : QObject(parent)
    , m_about(about)
    , m_methods(methods)
    , m_limits(limits)
{
    setCredentials(credentials);
    m_server.setHandshakeTimeout(kHandshakeMs);
    connect(&m_server, &QTcpServer::pendingConnectionAvailable, this, &Server::welcomeNext);
    connect(
        &m_server, &security::TlsServer::turnedAway, this,
        [](const QString &peer, const QString &why) {
            qCWarning(lcControl).noquote() << "refused" << peer << why;
        });
}

Server::~Server() = default;

void Server::setCredentials(const security::Credentials &credentials)
{
    m_credentials = credentials;
    m_server.setSslConfiguration(
        security::serverTls(credentials, {security::alpnControl, security::alpnJoin}));
}

Result<void> Server::listen(const QHostAddress &address, quint16 port)
{
    if (m_server.listen(address, port))
        return {};
    return fail(
        code::io, QStringLiteral("Cannot listen on %1:%2: %3")
                      .arg(formatHost(address.toString()))
                      .arg(port)
                      .arg(m_server.errorString()));
}

quint16 Server::port() const
{
    return m_server.serverPort();
}

qsizetype Server::sessions() const
{
    return findChildren<ServerSession *>(QString(), Qt::FindDirectChildrenOnly).size();
}

Result<security::Peer> Server::peerOf(const QSslSocket &socket) const
{
    const QByteArray protocol = socket.sslConfiguration().nextNegotiatedProtocol();
    if (protocol == security::alpnJoin)
        return security::Peer{};
    if (protocol != security::alpnControl)
        return fail(
            code::denied, QStringLiteral("The peer supports neither qd-ctl/1 nor qd-join/1."));
    const QList<QSslCertificate> chain = socket.peerCertificateChain();
    auto peer =
        m_gate ? m_gate->identify(chain) : security::identify(chain, m_credentials.authority);
    if (!peer)
        return peer;
    const security::Identity &who = peer->identity;
    if (who.kind == security::Identity::Kind::Person && who.role == security::Role::None)
        return fail(Error{
            code::denied,
            QStringLiteral("The certificate of \"%1\" has an unknown role.").arg(who.name),
            {{QStringLiteral("reason"), security::reason::wrongRole}},
            nullptr});
    return peer;
}

void Server::welcomeNext()
{
    while (m_server.hasPendingConnections()) {
        // A child of m_server until it has a session.
        const QPointer socket(static_cast<QSslSocket *>(m_server.nextPendingConnection()));
        socket->setParent(&m_server);
        const auto peer = peerOf(*socket);
        if (!peer) {
            refuse(*socket, peer.error());
        } else if (!m_gate || peer->key.isEmpty()) {
            openSession(*socket, *peer);
        } else {
            socket->setReadBufferSize(kUnadmittedBytes);
            m_gate->admit(*peer, [this, socket, peer = *peer](const Result<void> &admitted) {
                if (!socket)
                    return;
                socket->setReadBufferSize(0);
                if (socket->state() != QAbstractSocket::ConnectedState)
                    socket->deleteLater();
                else if (admitted)
                    openSession(*socket, peer);
                else
                    refuse(*socket, admitted.error());
            });
        }
    }
}

void Server::openSession(QSslSocket &socket, const security::Peer &peer)
{
    // A node asks for itself only what a viewer may; more comes with the role of whom it speaks
    // for.
    const bool isNode = peer.identity.kind == security::Identity::Kind::Node;
    Caller caller{peer.identity, isNode ? security::Role::Viewer : peer.identity.role};
    if (!peer.key.isEmpty())
        caller.certificatePem = socket.peerCertificate().toPem();
    qCInfo(lcControl).noquote() << "connected" << peerText(socket) << "as" << caller.text();
    auto connection = std::make_unique<Connection>(std::unique_ptr<QSslSocket>(&socket), m_limits);
    // The session owns itself by way of the server and leaves when its connection ends.
    auto *const session =
        new ServerSession(std::move(connection), std::move(caller), m_about, m_methods, this);
    if (peer.identity.kind == security::Identity::Kind::Nobody)
        trackAnonymous(session);
    if (!m_gate || peer.key.isEmpty())
        return;
    session->setFilter(
        [gate = m_gate, peer](const Call &call) { return gate->permit(peer, call); });
    m_peers.insert(session, peer);
    connect(session, &QObject::destroyed, this, [this, session] { m_peers.remove(session); });
}

/// Anyone can open such a session, so a new one displaces the oldest at the limit.
void Server::trackAnonymous(ServerSession *session)
{
    constexpr qsizetype kMaxAnonymousSessions = 256;
    m_anonymous.removeAll(nullptr);
    m_anonymous.append(session);
    if (m_anonymous.size() > kMaxAnonymousSessions)
        m_anonymous.takeFirst()->close(
            {code::limit, QStringLiteral("Too many connections without a certificate."), {}, {}});
}

void Server::recheck()
{
    for (auto it = m_peers.begin(); it != m_peers.end();) {
        const auto accepted = m_gate->check(it.value());
        if (accepted) {
            ++it;
            continue;
        }
        ServerSession *const session = it.key();
        QTimer::singleShot(
            kLastReplyMs, session, [session, why = accepted.error()] { session->close(why); });
        it = m_peers.erase(it);
    }
}

void Server::refuse(QSslSocket &socket, const Error &why)
{
    const QString reason = why.detail.value(QStringLiteral("reason"));
    qCWarning(lcControl).noquote() << "refused" << peerText(socket) << reason << why.message;
    // The TLS handshake is done for the client, so it can be told in the protocol's own words.
    Error told = why;
    told.detail.insert(QStringLiteral("cluster"), m_about.clusterId);
    const QCborMap sorry{
        {QStringLiteral("id"), 1}, {QStringLiteral("error"), codec::errorToCbor(told)}};
    socket.write(encodeFrame(sorry));
    connect(&socket, &QSslSocket::disconnected, &socket, &QObject::deleteLater);
    socket.disconnectFromHost();
}

QList<security::Peer> Server::peers() const
{
    return m_peers.values();
}

} // namespace qd::rpc
