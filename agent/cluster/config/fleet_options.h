// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QMap>
#include <QStringList>

namespace qd::node {

struct Given;

/// fleetd's configuration file, by the variables that say the same: `public_ip="10.0.0.1"` is
/// FLEET_PUBLIC_IP (F85). code::badInput names file and line.
Result<QMap<QString, Given>> readFleetFile(const QString &path);

/// What is said of variables of fleetd that are no setting here: why each changes nothing, or that
/// there is none of that name.
QStringList fleetWarnings(const QMap<QString, Given> &given);

} // namespace qd::node
