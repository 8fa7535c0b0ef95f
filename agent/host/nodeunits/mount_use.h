// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/node_unit.h"

namespace qd::nodeunits {

/// Whether to ask a file system how full it is may take for ever: its server may be away.
bool mayNotAnswer(const QString &fileSystem);

/// Fills in how large a mount is and how much of it is in use, as df counts it; nothing when it is
/// no mount, or may not answer.
void measure(NodeUnit &row);

} // namespace qd::nodeunits
