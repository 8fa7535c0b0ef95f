// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/setup/network_setup.h"

#include "agent/network/overlay/driver/used_ranges.h"

#include <unistd.h>

namespace qd::node {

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
    return network::readUsedRanges().and_then([&](const QList<network::UsedRange> &used) {
        return network::chooseClusterRanges(
            hasNone ? QStringLiteral("none") : config.podNetwork, config.serviceNetwork, used);
    });
}

} // namespace qd::node
