// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/install/direct_path.h"

#include "shared/base/host_port.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/join_token.h"
#include "shared/net/security/tls.h"
#include "shared/net/security/verify.h"

namespace qd::install {
namespace {

/// The ends of a connection, as this machine and as the voter see them.
struct PathEnds {
    QHostAddress local, remote;
    QHostAddress seenLocal, seenRemote;
};

/// An agent that listens on all addresses reports IPv4 ones as ::ffff:A.B.C.D.
QHostAddress unmapped(const QHostAddress &address)
{
    bool isIpv4 = false;
    const quint32 ipv4 = address.toIPv4Address(&isIpv4);
    return isIpv4 ? QHostAddress(ipv4) : address;
}

Task<PathEnds> tracePathTo(QString host, quint16 port, QByteArray fingerprint)
{
    rpc::Target target;
    target.address = host;
    target.port = port;
    target.tls = security::newcomerTls();
    target.client = QStringLiteral("newcomer");
    target.verify = [fingerprint](const QSslSocket &socket) -> Result<void> {
        QD_TRY(security::verifyByFingerprint(socket.peerCertificateChain(), fingerprint));
        return {};
    };
    // Deleted later, with the connection, because the task resumes inside their callbacks.
    const QScopedPointer<QObject, QScopedPointerDeleteLater> context(new QObject);
    auto dialling = fromCallback<rpc::Dialled>(
        [&](const auto &done) { rpc::dial(target, context.get(), done); });
    QD_CO_TRY_ASSIGN(dialled, co_await dialling);
    QObject::connect(context.get(), &QObject::destroyed, [connection = dialled->connection] {});
    const QSslSocket &socket = dialled->connection->socket();
    const auto seen = [&](const char *end) {
        return unmapped(QHostAddress(dialled->welcome.value(QLatin1String(end)).toString()));
    };
    co_return PathEnds{
        unmapped(socket.localAddress()), unmapped(socket.peerAddress()), seen("from"), seen("to")};
}

} // namespace

Task<QString> findNat(Invitation invitation, QString address)
{
    QD_CO_TRY_ASSIGN(token, security::JoinToken::parse(invitation.token));
    for (const QString &peer : std::as_const(invitation.peers)) {
        QD_CO_TRY_ASSIGN(voter, parseHostPort(peer, rpc::kControlPort));
        if (QHostAddress(voter->host).isLoopback())
            co_return QString();
        auto ends = co_await tracePathTo(voter->host, voter->port, token->fingerprint);
        if (!ends)
            continue;
        // With another address of its own, as in a VPN, the node will not use this path.
        if (!address.isEmpty() && QHostAddress(address) != ends->local)
            co_return QString();
        if (ends->seenRemote != ends->remote) { // an outside address, or a load balancer
            const QString own = ends->seenRemote.toString();
            ends = co_await tracePathTo(own, voter->port, token->fingerprint);
            if (!ends)
                co_return QString(
                    peer + " is behind NAT, and this machine cannot reach its own address, " + own);
        }
        if (ends->seenLocal == ends->local)
            co_return QString();
        co_return QStringLiteral("this machine is behind NAT: it has the address %1, but "
                                 "the cluster sees %2, and could not connect to it")
            .arg(ends->local.toString(), ends->seenLocal.toString());
    }
    co_return QString();
}

} // namespace qd::install
