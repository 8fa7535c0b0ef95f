// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/network/mesh/engine/members.h"
#include "shared/async/task.h"

/// What a voter does to add machines to the mesh. Each function can be repeated.
namespace qd::mesh {

/// Gives the machine an address, and records its key.
Task<api::MeshTicket> enroll(control::FeatureContext context, Subnet range, Member offer);
/// Fails unless the secret is that of a token for nodes or workers of the CA with this key ID.
Task<> checkJoinToken(control::FeatureContext context, QString secret, QString caId);
/// Takes one step of moving a cluster onto the mesh. No node changes its address before all links
/// work.
Task<api::MeshProgress> enableStep(control::FeatureContext context, QString network);

} // namespace qd::mesh
