// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"
#include "console/cli/core/table.h"
#include "console/client/api/staleness.h"
#include "console/client/session/client.h"

#include <functional>

/// How qdctl reports that the state it prints may be out of date.
namespace qd::cli {

/// Calls `warn` now if there is no quorum, and whenever the quorum is lost or restored while
/// `context` exists.
void warnAboutQuorum(
    const session::Client &client, QObject &context, std::function<void(const QString &)> warn);

/// Runs the applet once it is known whether the node has a quorum. If the applet prints replicated
/// state, also warns on stderr, marks stale JSON rows, and disables green while all state is stale.
void runWithStaleness(Invocation &run);

/// A state that `nodeId` reports, with its age if it is stale: "active (last known 12 s ago)".
Cell stateCell(
    const QString &state, Tone tone, const QString &nodeId, const session::Staleness &staleness);

} // namespace qd::cli
