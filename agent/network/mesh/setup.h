// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/network/mesh/state.h"
#include "shared/async/task.h"

/// How a machine gets onto the mesh, before its agent runs.
namespace qd::mesh {

/// Whether the setting `mesh` asks for one.
bool isRequested(const node::Config &config);

/// Checks that WireGuard works, and creates the private key at the first call. Blocks.
Result<Member> makeOffer(const node::Config &config);
/// As chooseNetwork(), against this machine's networks and the `reserved` ranges.
Result<Subnet> chooseFreeNetwork(const QString &text, const QList<Subnet> &reserved = {});
/// Fails unless the ticket is for this machine.
Result<State> stateFromTicket(const api::MeshTicket &ticket, const Member &offer);

/// For a new or restored cluster: if Config::mesh asks for a mesh, makes this machine its first
/// member, and changes `config` as useMeshAddress() does.
/// It takes none of the addresses of a backup's `former` members.
Result<void> found(node::Config &config, const QList<Member> &former = {});
/// Starts the tunnel of a machine that is about to join, and waits until it reaches a majority of
/// the voters. Returns the settings with which to join.
Task<node::Config> enter(node::Config config, api::MeshTicket ticket);
/// Undoes either of these.
Result<void> leave(const QString &stateDirectory);

/// On a node of a mesh, creates the device and replaces the addresses in `config`.
Result<void> useMeshAddress(node::Config &config);

} // namespace qd::mesh
