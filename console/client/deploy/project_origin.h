// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"
#include "console/client/deploy/deploy.h"

/// Keeps apart two Compose projects that have the same name only because their directories do.
namespace qd::deploy {

/// The project's objects, with its directory recorded on the Services and claims.
QList<QJsonObject> objectsWithOrigin(const compose::Project &project);
/// Fails with code::conflict if what is deployed under the project's name is another project.
/// Returns a warning if it may be.
Task<QStringList> checkOrigin(kubeclient::Client client, compose::Project project);

} // namespace qd::deploy
