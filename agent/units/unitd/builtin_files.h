// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/unitd/docker_units.h"
#include "shared/base/result.h"

#include <QString>

namespace qd::units {

/// The last directory of the unit search path.
QString builtinUnitDirectory(const QString &runDirectory);

/// Writes the built-in units there, because `systemctl cat`, `set-default` and `add-wants` need
/// files. All but Docker's and those of machine_units.h also load without them.
Result<void>
writeBuiltinUnits(const QString &runDirectory, DockerMode dockerMode, bool withMachineUnits);

} // namespace qd::units
