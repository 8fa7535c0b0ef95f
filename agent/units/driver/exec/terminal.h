// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/settings.h"

namespace qd::units {

/// Does to a terminal what TTYReset= and its kin ask for; one that is not there is left alone.
/// `path`: empty: the console.
void careForTerminal(const QString &path, const TerminalCare &care);

} // namespace qd::units
