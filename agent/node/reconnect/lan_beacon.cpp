// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/lan_beacon.h"

#include "agent/node/reconnect/hints.h"
#include "agent/node/reconnect/own_address.h"
#include "shared/base/log.h"
#include "shared/net/rpc/dial.h"

#include <QCryptographicHash>
#include <QNetworkDatagram>
#include <QNetworkProxy>

namespace qd::reconnect {

Result<std::unique_ptr<LanBeacon>> LanBeacon::open(const QString &clusterName, const QString &own)
{
    const QList<MachineAddress> present = machineAddresses();
    const auto entry = std::ranges::find(present, QHostAddress(own), &MachineAddress::ip);
    if (entry == present.end() || entry->ip.protocol() != QAbstractSocket::IPv4Protocol ||
        entry->prefixLength > 30)
        return nullptr;
    auto beacon = std::make_unique<LanBeacon>();
    beacon->m_own = entry->ip;
    beacon->m_prefixLength = entry->prefixLength;
    // Unlike the cluster's ID and CA, its name outlasts a restore and a rotation.
    const QByteArray tag =
        QCryptographicHash::hash(clusterName.toUtf8(), QCryptographicHash::Sha256).first(8).toHex();
    beacon->m_query = "quarterdeck/1 query " + tag;
    beacon->m_response = "quarterdeck/1 voter " + tag;
    QUdpSocket &socket = beacon->m_socket;
    socket.setProxy(QNetworkProxy::NoProxy);
    // Bound to the broadcast address, it gets nothing from beyond the LAN.
    const QHostAddress all(entry->ip.toIPv4Address() | (~0U >> entry->prefixLength));
    if (!socket.bind(all, rpc::kControlPort, QUdpSocket::ShareAddress))
        return fail(code::io, "cannot listen on UDP port 7443: " + socket.errorString());
    QObject::connect(
        &socket, &QUdpSocket::readyRead, &socket, [self = beacon.get()] { self->receive(); });
    return beacon;
}

void LanBeacon::broadcast(const QByteArray &message)
{
    QNetworkDatagram datagram(message, m_socket.localAddress(), rpc::kControlPort);
    datagram.setSender(m_own);
    if (m_socket.writeDatagram(datagram) < 0) // usual while the link is down; the search repeats
        qCDebug(lcNode).noquote() << "cannot broadcast:" << m_socket.errorString();
}

void LanBeacon::receive()
{
    const QNetworkDatagram datagram = m_socket.receiveDatagram(m_query.size() + 1);
    const QHostAddress sender = datagram.senderAddress();
    if (sender == m_own || !sender.isInSubnet(m_own, m_prefixLength))
        return;
    if (datagram.data() == m_query && m_responds)
        m_respond.schedule();
    if (datagram.data() == m_response && m_responders.size() < kMaxHints &&
        !m_responders.contains(sender.toString()))
        m_responders.append(sender.toString());
}

} // namespace qd::reconnect
