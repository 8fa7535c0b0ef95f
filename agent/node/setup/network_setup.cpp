// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/setup/network_setup.h"

#include "agent/network/overlay/driver/used_ranges.h"
#include "agent/network/overlay/driver/wireguard.h"

#include <QHostAddress>
#include <cstdio>
#include <unistd.h>

namespace qd::node {
namespace {

/// Provisioning shows the lines with this prefix.
void printSetupWarning(const QString &text)
{
    fprintf(stderr, "warning: %s\n", qPrintable(text));
}

bool isPublicAddress(const QString &text)
{
    if (const auto ip = network::parseIpv4(text))
        return network::isPublic(*ip);
    return QHostAddress(text).isInSubnet(QHostAddress::parseSubnet(QStringLiteral("2000::/3")));
}

} // namespace

Result<network::ClusterRanges> chooseRanges(const Config &config)
{
    constexpr network::Subnet loopback{0x7f000000, 8};
    const auto address =
        network::parseIpv4(config.nodeIp.isEmpty() ? config.address : config.nodeIp);
    const bool runsPods =
        geteuid() == 0 && config.containers && address && !loopback.contains(*address);
    if (!runsPods && config.podNetwork.isEmpty() && config.serviceNetwork.isEmpty())
        return network::ClusterRanges();
    const bool hasNone = config.podNetwork.isEmpty() && (!runsPods || config.overlay == u"off");
    return network::readRangesToAvoid().and_then([&](const QList<network::UsedRange> &used) {
        return network::chooseClusterRanges(
            hasNone ? QStringLiteral("none") : config.podNetwork, config.serviceNetwork, used);
    });
}

bool chooseEncryption(const Config &config, const network::ClusterRanges &ranges)
{
    if (isPublicAddress(config.address))
        printSetupWarning(
            config.address + " is a public address. Use a firewall to open the cluster's ports "
                             "only to its nodes and consoles");
    if (!ranges.pods || QHostAddress(config.address).isLoopback()) // a local cluster
        return false;

    // On a private network, a node that may stay alone does not pay for wireguard-go's process.
    const bool isPublic = isPublicAddress(config.nodeIp.isEmpty() ? config.address : config.nodeIp);
    const auto supported = network::Netlink::open().and_then([isPublic](const auto &netlink) {
        return network::WireGuard::checkSupport(*netlink, !isPublic);
    });
    if (!isPublic) // health reports plain text once there is a second node
        return supported.has_value();
    if (supported)
        printSetupWarning("pod traffic crosses a public network, so it uses WireGuard. Allow UDP "
                          "port 8285 between the nodes");
    else
        printSetupWarning(
            "pod traffic crosses a public network unencrypted: " + supported.error().text() +
            ", then qdctl network backend wireguard");
    return supported.has_value();
}

} // namespace qd::node
