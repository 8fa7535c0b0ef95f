// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"

namespace qd::cli {

/// Every command marked with QD_COMMAND, in order. list_commands.cmake generates the definition.
const QList<Applet> &applets();

} // namespace qd::cli
