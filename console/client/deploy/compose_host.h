// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"
#include "console/client/deploy/deploy.h"

namespace qd::deploy {

/// Reads compose::Options::host for a project in `ns`; null if the user may not list its claims.
/// `hasLocalPaths` is false for a Git checkout and for pasted text.
Task<std::shared_ptr<const compose::Host>>
composeHost(kubeclient::Client client, QString ns, bool hasLocalPaths);

} // namespace qd::deploy
