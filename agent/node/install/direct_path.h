// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/install/invitation.h"
#include "shared/async/task.h"

namespace qd::install {

/// Describes the NAT between this machine and the voters; empty if none is found. Without a mesh,
/// such a node could join and report, but no voter could open a connection to it. `address` is the
/// one that the node will have, or empty. Unreachable voters are left for the join to report.
Task<QString> findNat(Invitation invitation, QString address);

} // namespace qd::install
