// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/access.h"

#include "shared/net/http/client.h"
#include "shared/net/http/tcp_owner.h"

namespace qd::http {

namespace {

Peer peerOf(const Request &request)
{
    return request.client != nullptr ? request.client->peer() : Peer();
}

QString peerName(const Peer &peer, const QString &address)
{
    if (peer.kind == Peer::Kind::Remote)
        return address;
    if (peer.kind == Peer::Kind::Relayed)
        return QStringLiteral("a client of the worker ") + address;
    if (peer.kind == Peer::Kind::Unknown) {
        const QString name = QStringLiteral("unidentified caller");
        return address.isEmpty() ? name : name + QStringLiteral(" at ") + address;
    }
    if (peer.uid == kContainerUid)
        return QStringLiteral("a container on the node's network");
    const QString uid = QStringLiteral("uid %1").arg(peer.uid);
    return peer.userName.isEmpty() ? uid : QStringLiteral("%1 (%2)").arg(uid, peer.userName);
}

} // namespace

bool isPrivileged(const AccessPolicy &policy, const Peer &peer)
{
    if (peer.kind == Peer::Kind::Relayed)
        return false;
    // A remote peer can only reach a listener that the operator opened beyond loopback.
    if (policy.open || peer.kind == Peer::Kind::Remote)
        return true;
    return peer.kind == Peer::Kind::Local &&
           (peer.uid == 0 || peer.uid == policy.agentUid || peer.inAdminGroup ||
            policy.trustedUids.contains(peer.uid));
}

bool isPrivileged(const AccessPolicy &policy, const Request &request)
{
    return isPrivileged(policy, peerOf(request));
}

QString callerName(const Request &request)
{
    if (request.client == nullptr)
        return peerName({}, {});
    QString name = peerName(request.client->peer(), QString::fromLatin1(request.client->address()));
    if (const QByteArray certificate = request.client->certificateName(); !certificate.isEmpty())
        name += QStringLiteral(", certificate \"%1\"").arg(QString::fromUtf8(certificate));
    return name;
}

QString denialMessage(const Request &request, const QString &attempt)
{
    if (peerOf(request).kind == Peer::Kind::Relayed)
        return QStringLiteral("Permission denied: %1 may not %2; use a voter or qdctl")
            .arg(callerName(request), attempt);
    if (peerOf(request).uid == kContainerUid)
        return QStringLiteral("Permission denied: %1 may not %2; use a unit or a service account")
            .arg(callerName(request), attempt);
    return QStringLiteral("Permission denied: %1 may not %2; run as root or as a member of the "
                          "group %3")
        .arg(callerName(request), attempt, QLatin1String(kAdminGroup));
}

} // namespace qd::http
