// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/commands.h"

namespace qd::fleetctl {

/// How a unit fares on its machine, from any other one (F62).
Command statusCommand();
/// What it has said there (F63, F64).
Command journalCommand();

} // namespace qd::fleetctl
