// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/unitfile/command_line.h"

namespace qd::unitfile {

/// Why parseCommands() drops a command of `value` and those after it without refusing the unit.
/// Empty if it drops none.
QString droppedCommandWarning(const QString &value, const Expand &expand);

} // namespace qd::unitfile
