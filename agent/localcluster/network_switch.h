// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/network_namespace.h"
#include "agent/localcluster/network_settings.h"

/// The switch of a local cluster: a network namespace with a bridge for the nodes, which routes
/// their outbound traffic to slirp4netns. One process keeps it alive from `up` to `down`.
namespace qd::host {

bool isSwitchRunning(const QString &clusterDirectory);
/// Starts the switch process and waits until nodes can connect. Fails with code::unsupported if
/// this machine cannot provide the network.
Result<void> startSwitch(const QString &clusterDirectory);
void stopSwitch(const QString &clusterDirectory);
/// The switch process. Returns after SIGTERM.
Result<void> runSwitch(const QString &clusterDirectory);

/// Creates the network namespace of a node, with eth0 connected to the switch.
Result<NetworkNamespace> connectToSwitch(const NodeNetwork &network);

} // namespace qd::host
