// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "console/client/compose/compose.h"

namespace qd::deploy {

/// Reads compose::Options::host for a project in `ns`; null if the user may not list its claims.
/// `hasLocalPaths` is false for a Git checkout and for pasted text.
Task<std::shared_ptr<const compose::Host>>
composeHost(kubeclient::Client client, QString ns, bool hasLocalPaths);
/// Of the node on which this program runs; empty if it is none that the user can see.
Task<QString> localNodeName(kubeclient::Client client);

} // namespace qd::deploy
