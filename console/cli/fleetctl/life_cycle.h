// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/commands.h"

namespace qd::fleetctl {

/// submit, load, start, stop, unload, destroy: the steps of a unit's life, each with its wait
/// (ch4-6-fleet-cases.md 2.3, 2.6.1).
QList<Command> lifeCycleCommands();
Command catCommand();

} // namespace qd::fleetctl
