// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "console/client/compose/compose.h"

/// Where a Compose project comes from.
namespace qd::deploy {

/// Records the project's directory, unless that is empty, on its Services and claims.
void setOrigin(QList<QJsonObject> &objects, const QString &directory);
QString originOf(const QList<QJsonObject> &objects);
/// Fails with code::conflict if what is deployed under the project's name is another project.
/// Returns a warning if it may be.
Task<QStringList> checkOrigin(kubeclient::Client client, compose::Project project);

} // namespace qd::deploy
