// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "console/client/compose/compose.h"

/// Where a Compose project comes from: its directory, and the release that first deployed it.
namespace qd::deploy {

/// Records the project's directory, unless that is empty, on its Services and claims.
void setOrigin(QList<QJsonObject> &objects, const QString &directory);
QString originOf(const QList<QJsonObject> &objects);
/// Fails with code::conflict if what is deployed under the project's name is another project.
/// Returns a warning if it may be.
Task<QStringList> checkOrigin(kubeclient::Client client, compose::Project project);
/// Whether the cluster is new, or the project already has them. For a user who cannot read the
/// cluster's switch, a new project has them too.
Task<bool> hasDockerDefaults(kubeclient::Client client, QString ns, QString name);

} // namespace qd::deploy
