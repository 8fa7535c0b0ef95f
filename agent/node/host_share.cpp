// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/host_share.h"

#include "agent/cluster/config/control_port.h"
#include "agent/cluster/membership/identity.h"
#include "shared/base/string_utils.h"
#include "shared/os/unix_address.h"

#include <QHostAddress>
#include <QNetworkProxy>
#include <QTcpServer>
#include <cerrno>
#include <sys/socket.h>

namespace qd::node {

namespace {

bool isPortInUse(const QString &address, quint16 port)
{
    QTcpServer probe;
    probe.setProxy(QNetworkProxy::NoProxy);
    return !probe.listen(QHostAddress(address), port) &&
           probe.serverError() == QAbstractSocket::AddressInUseError;
}

QString derivedMachineId(const Config &config, const QString &address)
{
    const QString seed =
        QStringLiteral("%1 %2 %3").arg(config.machineId, address).arg(config.peerPort);
    return sha256Hex(seed.toUtf8()).first(32);
}

} // namespace

HostShare::HostShare(Config &config)
{
    if (config.etcd.proxy != EtcdOptions::Proxy::Off)
        return;
    const auto stored = loadIdentity(config.paths);
    QString address = config.address;
    if (address.isEmpty())
        address = stored ? stored->self.address : QStringLiteral("127.0.0.1");

    // An existing member keeps its stored ID, but claims it so that a new one does not take it.
    const QString machineId = stored ? stored->self.machineId : config.machineId;
    const bool ownsMachineId = claim(QStringLiteral("machine/") + machineId);
    if (!ownsMachineId && !stored && !config.isMachineIdSet && !machineId.isEmpty()) {
        config.machineId = derivedMachineId(config, address);
        config.etcd.warnings.append(
            QStringLiteral("Another member on this host uses its machine ID; using %1 instead")
                .arg(config.machineId));
    }

    if (config.isControlPortSet)
        return;
    const quint16 fallback = fallbackControlPort(config.peerPort);
    const bool usedFallback = stored && stored->self.controlPort == fallback;
    if (!usedFallback && claim(QStringLiteral("control/") + address) &&
        !isPortInUse(address, config.controlPort))
        return;
    config.etcd.warnings.append(
        QStringLiteral("Control port %1 on %2 belongs to another process; using port %3 instead. "
                       "Set --control-port to choose one")
            .arg(config.controlPort)
            .arg(address)
            .arg(fallback));
    config.controlPort = fallback;
}

/// A claim is an abstract socket: binding is atomic, and the kernel releases it on exit.
bool HostShare::claim(const QString &name)
{
    const auto address = unixAddress(QByteArray(1, '\0') + "quarterdeck/" + name.toUtf8());
    FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!address || socket.get() < 0)
        return true;
    if (::bind(socket.get(), reinterpret_cast<const sockaddr *>(&*address), sizeof *address) != 0)
        return errno != EADDRINUSE;
    m_claims.push_back(std::move(socket));
    return true;
}

} // namespace qd::node
