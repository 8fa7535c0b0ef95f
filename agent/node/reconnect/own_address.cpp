// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/own_address.h"

#include "agent/network/mesh/state.h"
#include "agent/node/reconnect/hints.h"
#include "agent/node/reconnect/probe.h"
#include "agent/node/reconnect/stored_node.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/async/timeout.h"
#include "shared/base/json_text.h"
#include "shared/base/log.h"
#include "shared/os/files.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QJsonDocument>
#include <QNetworkInterface>
#include <QNetworkProxy>
#include <QUdpSocket>

namespace qd::reconnect {
namespace {

/// How long a worker waits for its address before it takes one on an unrelated network, which may
/// only belong to a faster interface.
constexpr std::chrono::minutes kOtherNetworkDelay{5};
constexpr std::chrono::seconds kOriginalTimeout{2};

QString attachmentFile(const node::NodePaths &paths)
{
    return paths.state + "/interface.json";
}

/// It is derived data, so the next start replaces an unreadable file.
Attachment loadAttachment(const node::NodePaths &paths)
{
    const auto json =
        QJsonDocument::fromJson(readOrEmpty(attachmentFile(paths), kMaxConfigFileBytes));
    const auto stored = api::fromCbor<Attachment>(QCborMap::fromJsonObject(json.object()));
    return stored && stored->version == Attachment().version ? *stored : Attachment();
}

/// The address from which a worker reaches its voters.
QString addressTowardsVoters(const node::NodePaths &paths, std::chrono::milliseconds waited)
{
    const auto worker = node::loadWorkerIdentity(paths);
    if (!worker)
        return {};
    const QString voter = worker->voters.constFirst().address;
    const QHostAddress source(node::localAddressTowards(voter));
    for (const MachineAddress &each : machineAddresses()) {
        const auto isNeighbour = [&each](const QString &address) {
            return QHostAddress(address).isInSubnet(each.ip, each.prefixLength);
        };
        if (each.ip == source &&
            (isNeighbour(worker->address) || isNeighbour(voter) || waited >= kOtherNetworkDelay))
            return source.toString();
    }
    return {};
}

/// A cloned virtual machine also has a new address. Two voters with one ID would vote twice.
Task<> refuseCopy(StoredNode self, QString formerAddress, quint16 port)
{
    const HostPort former{formerAddress, port};
    const auto original =
        co_await withTimeout(probeAgent(former, self.credentials), kOriginalTimeout);
    if (original && original->machineId == self.machineId)
        co_return fail(
            code::denied, "this machine is a copy of the node that runs at " + formerAddress +
                              "; run `quarterdeckd reset --delete-data` on the copy");
    co_return {};
}

/// The tunnel gets its key and peers only when the node starts.
Task<> refuseCopyOnMesh(node::Config config)
{
    QD_CO_TRY_ASSIGN(state, mesh::loadState(config.paths.state));
    const auto self = loadNode(config.paths);
    for (const QString &local : state->self.local) {
        const QString address = local.section(u'/', 0, 0);
        if (self && isAddressMissing(address))
            QD_CO_TRY(co_await refuseCopy(*self, address, config.controlPort));
    }
    co_return {};
}

} // namespace

bool isAddressMissing(const QString &address)
{
    QUdpSocket probe;
    probe.setProxy(QNetworkProxy::NoProxy);
    return !probe.bind(QHostAddress(address)) &&
           probe.error() == QAbstractSocket::SocketAddressNotAvailableError;
}

QList<MachineAddress> machineAddresses()
{
    QList<MachineAddress> addresses;
    for (const QNetworkInterface &interface : QNetworkInterface::allInterfaces()) {
        for (const QNetworkAddressEntry &entry : interface.addressEntries()) {
            const bool isTemporary = entry.ip().protocol() == QAbstractSocket::IPv6Protocol &&
                                     entry.dnsEligibility() == QNetworkAddressEntry::DnsIneligible;
            if (entry.ip().isGlobal() && !isTemporary)
                addresses.append({interface.name(), entry.ip(), entry.prefixLength()});
        }
    }
    return addresses;
}

QString findNewAddress(const node::NodePaths &paths, const QString &own)
{
    if (QHostAddress(own).isLoopback() || !isAddressMissing(own))
        return {};
    QStringList candidates =
        replacementsOf(QHostAddress(own), loadAttachment(paths), machineAddresses());
    for (const QString &host : loadHints(paths))
        candidates.append(node::localAddressTowards(host));
    candidates.removeIf([](const QString &each) {
        return !QHostAddress(each).isGlobal() || isAddressMissing(each);
    });
    return candidates.value(0);
}

Task<node::Config> followAddress(node::Config config, std::chrono::milliseconds waited)
{
    if (config.isOnMesh)
        QD_CO_TRY(co_await refuseCopyOnMesh(config));
    if (!config.address.isEmpty() || config.etcd.forceNewCluster)
        co_return config;
    const auto self = loadNode(config.paths); // the node reports unreadable files when it starts
    if (!self || !self->isActive || !isAddressMissing(self->address))
        co_return config;
    QString address = findNewAddress(config.paths, self->address);
    if (address.isEmpty() && self->isWorker)
        address = addressTowardsVoters(config.paths, waited);
    if (address.isEmpty())
        co_return config;
    QD_CO_TRY(co_await refuseCopy(*self, self->address, config.controlPort));
    QD_CO_TRY(storeAddress(config.paths, *self, address));
    qCWarning(lcNode).noquote() << "this node's address has changed from" << self->address << "to"
                                << address;
    std::ranges::replace(config.outsideAddresses, self->address, address);
    co_return config;
}

Result<void> saveAttachment(const node::NodePaths &paths, const QString &own)
{
    const Attachment current = attachmentOf(QHostAddress(own), machineAddresses());
    if (current.interface.isEmpty() || current == loadAttachment(paths))
        return {};
    return replaceFile(attachmentFile(paths), compactJson(api::toMap(current).toJsonObject()));
}

} // namespace qd::reconnect
