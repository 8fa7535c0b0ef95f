// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/native/network_config.h"

#include <QHostAddress>
#include <QJsonArray>

namespace qd::nativeruntime {
namespace {

QJsonObject pluginConfig(const char *type)
{
    return {{"cniVersion", "0.4.0"}, {"name", "quarterdeck"}, {"type", type}};
}

} // namespace

Result<AddressRange> parseAddressRange(const QByteArray &text)
{
    constexpr int kMinMtu = 68;
    constexpr int kMaxMtu = 65535;
    QMap<QByteArray, QString> values;
    for (const QByteArray &line : text.split('\n')) {
        const qsizetype equals = line.indexOf('=');
        if (equals > 0)
            values.insert(line.left(equals), QString::fromLatin1(line.mid(equals + 1).trimmed()));
    }
    const auto subnet = QHostAddress::parseSubnet(values.value("SUBNET"));
    const QHostAddress gateway(values.value("GATEWAY"));
    const int mtu = values.value("MTU").toInt();
    if (subnet.first.protocol() != QAbstractSocket::IPv4Protocol || !gateway.isInSubnet(subnet) ||
        mtu < kMinMtu || mtu > kMaxMtu)
        return fail(code::corrupt, QStringLiteral("SUBNET, GATEWAY or MTU is missing or invalid"));
    return AddressRange{
        QStringLiteral("%1/%2").arg(subnet.first.toString()).arg(subnet.second), gateway.toString(),
        mtu, values.value("IPMASQ") == u"true"};
}

QJsonObject bridgeConfig(const AddressRange &range, const QString &addressDirectory)
{
    QJsonObject config = pluginConfig("bridge");
    config.insert(u"bridge", kBridgeName);
    config.insert(u"isDefaultGateway", true);
    config.insert(u"forceAddress", true); // the node's subnet may have changed
    config.insert(u"hairpinMode", true);
    config.insert(u"mtu", range.mtu);
    config.insert(
        u"ipam", QJsonObject{
                     {"type", "host-local"},
                     {"dataDir", addressDirectory},
                     {"subnet", range.subnet},
                     {"gateway", range.gateway}});
    return config;
}

QJsonObject
portMapConfig(const QList<containers::PortMapping> &ports, const QJsonObject &bridgeResult)
{
    QJsonArray mappings;
    for (const containers::PortMapping &port : ports) {
        QJsonObject mapping{
            {"hostPort", port.hostPort},
            {"containerPort", port.containerPort},
            {"protocol", port.protocol}};
        if (!port.hostAddress.isEmpty())
            mapping.insert(u"hostIP", port.hostAddress);
        mappings.append(mapping);
    }
    QJsonObject config = pluginConfig("portmap");
    config.insert(u"runtimeConfig", QJsonObject{{"portMappings", mappings}});
    if (!bridgeResult.isEmpty())
        config.insert(u"prevResult", bridgeResult);
    return config;
}

QString assignedAddress(const QJsonObject &bridgeResult)
{
    const QJsonObject first = bridgeResult.value(u"ips").toArray().at(0).toObject();
    return first.value(u"address").toString().section(u'/', 0, 0);
}

QByteArray firewallRules(const AddressRange &range)
{
    // Docker sets the policy of FORWARD to DROP.
    QString rules = QStringLiteral("*filter\n"
                                   ":QD-NATIVE - [0:0]\n"
                                   "-A QD-NATIVE -i %1 -j ACCEPT\n"
                                   "-A QD-NATIVE -o %1 -m conntrack "
                                   "--ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT\n"
                                   "COMMIT\n"
                                   "*nat\n"
                                   ":QD-NATIVE - [0:0]\n")
                        .arg(QLatin1String(kBridgeName));
    if (range.masquerade)
        rules += QStringLiteral("-A QD-NATIVE -s %1 ! -o %2 -j MASQUERADE\n")
                     .arg(range.subnet, QLatin1String(kBridgeName));
    return rules.toLatin1() + "COMMIT\n";
}

QByteArray baseHostsFile()
{
    return "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n";
}

QByteArray containerResolvConf(const QByteArray &nodeResolvConf)
{
    QByteArray out;
    for (const QByteArray &line : nodeResolvConf.split('\n')) {
        const QByteArrayList words = line.simplified().split(' ');
        const QHostAddress server(QString::fromLatin1(words.value(1)));
        const bool isReachable =
            server.protocol() == QAbstractSocket::IPv4Protocol && !server.isLoopback();
        const bool isComment = line.startsWith('#') || line.startsWith(';');
        if (words.size() > 1 && !isComment && (words.first() != "nameserver" || isReachable))
            out += words.join(' ') + '\n';
    }
    return out;
}

} // namespace qd::nativeruntime
