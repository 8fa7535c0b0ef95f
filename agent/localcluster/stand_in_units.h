// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::host {

/// Writes units below `root` for the services of CoreOS whose work the host does for a local node,
/// so that units which require them can start.
Result<void> installStandInUnits(const QString &root);

} // namespace qd::host
