// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/node/install/checks.h"

namespace qd::install {

/// The address from which this machine reaches `peer` (HOST or HOST:PORT). Without a peer: the
/// source address of the default route, or else the machine's only IPv4 address.
Result<QString> findAddress(const QString &peer);

/// Changes nothing on the machine, except that the kernel may load modules.
MachineFacts gatherFacts(const node::Config &config, const QString &address, bool asWorker);

} // namespace qd::install
