// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/wireguard_config.h"

#include "agent/network/overlay/engine/json_object.h"
#include "shared/base/json_text.h"

#include <QSet>

namespace qd::network {
namespace {

QByteArray withBackend(QJsonObject config, Backend backend, bool isSwitching)
{
    QJsonObject settings = takeMember(config, "Backend").toObject();
    takeMember(settings, "Type");
    takeMember(settings, "Switching");
    settings.insert(u"Type", backendName(backend));
    if (isSwitching)
        settings.insert(u"Switching", true);
    config.insert(u"Backend", settings);
    return compactJson(config);
}

/// An admin's `false` outlasts every switch.
QJsonObject withNodeTraffic(QJsonObject config, Backend target)
{
    QJsonObject settings = takeMember(config, "Backend").toObject();
    if (takeMember(settings, "NodeTraffic") == QJsonValue(false))
        settings.insert(u"NodeTraffic", false);
    else if (target == Backend::WireGuard)
        settings.insert(u"NodeTraffic", true);
    config.insert(u"Backend", settings);
    return config;
}

} // namespace

QByteArray wireGuardConfig(
    const Assignment &assignment, const QByteArray &privateKey, QMap<Subnet, QString> &peerErrors)
{
    const QByteArray port = QByteArray::number(assignment.config.listenPort);
    QByteArray text = "[Interface]\nPrivateKey=" + privateKey + "\nListenPort=" + port + '\n';
    QSet<QByteArray> keys;
    for (const auto &[subnet, holder] : assignment.peers) {
        if (holder.publicKey.isEmpty()) // it has yet to begin the switch
            continue;
        if (keys.contains(holder.publicKey)) {
            peerErrors.insert(subnet, "another lease has its PublicKey");
            continue;
        }
        keys.insert(holder.publicKey);
        // The keepalive also starts a handshake at once, which replaces a peer's stale session.
        const QByteArray address = formatIpv4(holder.publicIp).toLatin1();
        text += "[Peer]\nPublicKey=" + holder.publicKey +
                "\nAllowedIPs=" + subnet.text().toLatin1() + ',' + address +
                "/32\nEndpoint=" + address + ':' + port + "\nPersistentKeepalive=25\n";
    }
    return text;
}

Result<QByteArrayList> switchSteps(const QByteArray &stored, Backend target)
{
    QD_TRY_ASSIGN(config, parseNetworkConfig(stored));
    if (!isSwitchable(config->backend)) {
        return fail(
            code::unsupported, "The back end " + backendName(config->backend) +
                                   " gives containers another MTU. Set Backend.Type in the network "
                                   "configuration, and then restart them");
    }
    QD_TRY_ASSIGN(parsed, parseJsonObject(stored));
    const QJsonObject object = withNodeTraffic(*parsed, target);
    if (config->backend == target && !config->isSwitching) {
        const bool isComplete = target == Backend::Vxlan || config->nodeTraffic.has_value();
        return QByteArrayList{isComplete ? stored : withBackend(object, target, false)};
    }
    QByteArrayList steps{withBackend(object, target, true), withBackend(object, target, false)};
    if (config->backend != target)
        steps.prepend(withBackend(object, config->backend, true));
    QD_TRY(parseNetworkConfig(steps.first()));
    return steps;
}

} // namespace qd::network
