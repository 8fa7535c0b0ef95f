// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/project/project.h"

namespace qd::project {

/// Empty for an object of no single service, such as a claim.
QString serviceOf(const QJsonObject &object);
/// The names of these services' objects.
Result<QStringList>
selectServices(const compose::Project &project, const QStringList &keys, bool withDependencies);
/// Changes only `services`, unless that is empty. The revision keeps the others from `deployed`.
Task<deploy::Plan> planServices(
    kubeclient::Client client, deploy::Application application, QList<QJsonObject> deployed,
    QStringList services);

} // namespace qd::project
