// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_transfers/project.h"

namespace qd::project {

/// Empty for an object of no single service, such as a claim.
QString serviceOf(const QJsonObject &object);
/// The names of these services' objects.
Result<QStringList>
selectServices(const compose::Project &project, const QStringList &keys, bool withDependencies);
/// The profiles of these services, which naming them activates.
QStringList
profilesOf(const QStringList &keys, const compose::Options &options, const compose::Files &files);
/// Those of all services, as far as the files can be read.
QStringList declaredProfiles(const compose::Options &options, const compose::Files &files);

} // namespace qd::project
