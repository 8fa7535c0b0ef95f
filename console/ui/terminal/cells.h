// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "line.h"

#include <vterm.h>

namespace qd::terminal {

/// libvterm's cells as a line of ours, and back.
Line lineOf(const VTermScreenCell *cells, int count);
void fillCells(const Line &line, VTermScreenCell *cells, int count);

} // namespace qd::terminal
