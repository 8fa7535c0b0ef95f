// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/commands.h"

namespace qd::fleetctl {

/// A shell or a command on a machine, or where a unit is (F19, F20, F26).
Command sshCommand();
/// The flag of all commands that may go to a machine.
Flag sshPortFlag();

} // namespace qd::fleetctl
