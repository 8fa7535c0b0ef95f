// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/commands.h"

namespace qd::fleetctl {

/// "14ffe4c3.../10.0.2.15", with `full` the whole id; an id alone where no address is known.
QString legendOf(const QMap<QString, Machine> &machines, const QString &id, bool full);

Command listMachinesCommand();
Command listUnitsCommand();
Command listUnitFilesCommand();
/// No command of the original's: what each machine says to a unit.
Command explainCommand();

} // namespace qd::fleetctl
