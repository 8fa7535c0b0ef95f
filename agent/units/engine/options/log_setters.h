// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/options/setter_kinds.h"

namespace qd::units {

/// Options that say how the output of a unit's processes goes to the journal, in a section that has
/// processes ("Service/").
void addLogSetters(setters::Setters &all, const QString &section);

} // namespace qd::units
