// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/reconnect/stored_node.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/cluster/membership/identity.h"
#include "agent/cluster/membership/state_lock.h"
#include "agent/node/setup/worker_setup.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/net/rpc/dial.h"
#include "shared/net/security/pki_folder.h"
#include "shared/os/home_directory.h"
#include "shared/os/replace_file.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd::reconnect {
namespace {

Result<void> moveKubeconfig(const QString &from, const QString &to)
{
    const QString path = homeDirectory() + "/.kube/config";
    if (!QFile::exists(path))
        return {};
    QD_TRY_ASSIGN(before, readFileBytes(path, kMaxConfigFileBytes));
    const auto urlOf = [](const QString &host) -> QByteArray {
        return "https://" + formatHost(host).toLatin1() + ':';
    };
    const QByteArray after = QByteArray(*before).replace(urlOf(from), urlOf(to));
    return after == *before ? Result<void>() : replaceFile(path, after);
}

Result<void> moveClients(const StoredNode &self, const QString &address, quint16 port)
{
    const auto entryOf = [port](const QString &host) {
        return port == rpc::kControlPort ? host : formatHostPort(host, port);
    };
    const QDir profiles(homeDirectory() + "/.config/quarterdeck/profiles");
    for (const QFileInfo &file : profiles.entryInfoList({"*.json"}, QDir::Files)) {
        QD_TRY_ASSIGN(bytes, readFileBytes(file.filePath(), kMaxConfigFileBytes));
        QJsonObject profile = QJsonDocument::fromJson(*bytes).object();
        if (profile.value("clusterId") != self.clusterId)
            continue;
        QStringList addresses = profile.value("addresses").toVariant().toStringList();
        addresses.removeAll(entryOf(self.address));
        addresses.prepend(entryOf(address));
        addresses.removeDuplicates();
        profile.insert("addresses", QJsonArray::fromStringList(addresses));
        QD_TRY(replaceFile(file.filePath(), QJsonDocument(profile).toJson()));
        QD_TRY(moveKubeconfig(self.address, address));
    }
    return {};
}

} // namespace

Result<StoredNode> loadNode(const node::NodePaths &paths)
{
    if (node::isWorkerFolder(paths)) {
        QD_TRY_ASSIGN(worker, node::loadWorkerIdentity(paths));
        QD_TRY_ASSIGN(own, security::PkiFolder(paths.worker()).node());
        return StoredNode{worker->clusterId, worker->machineId, worker->address, *own, true,
                          !worker->removed};
    }
    QD_TRY_ASSIGN(voter, node::loadIdentity(paths));
    QD_TRY_ASSIGN(own, security::PkiFolder(paths.pki()).node());
    const bool isActive = voter->started && !voter->removed;
    return StoredNode{node::idText(voter->cluster),
                      voter->self.machineId,
                      voter->self.address,
                      *own,
                      false,
                      isActive};
}

Result<void>
storeAddress(const node::NodePaths &paths, const StoredNode &self, const QString &address)
{
    QD_TRY_ASSIGN(lock, node::StateLock::take(paths));
    auto outside = node::loadOutsideAddresses(paths);
    QD_TRY(outside);
    if (outside->contains(self.address)) {
        std::ranges::replace(*outside, self.address, address);
        QD_TRY(node::saveOutsideAddresses(paths, *outside));
    }
    // The identity comes last, because it has the old address that the other steps need.
    if (self.isWorker) {
        auto worker = node::loadWorkerIdentity(paths);
        QD_TRY(worker);
        worker->address = address;
        return node::saveWorkerIdentity(paths, *worker);
    }
    auto voter = node::loadIdentity(paths);
    QD_TRY(voter);
    if (const auto moved = moveClients(self, address, voter->self.controlPort); !moved)
        qCWarning(lcNode).noquote()
            << "qdctl or kubectl still has the old address:" << moved.error().text();
    voter->self.address = address;
    return node::saveIdentity(paths, *voter);
}

} // namespace qd::reconnect
