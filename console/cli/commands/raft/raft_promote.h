// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/applet.h"

namespace qd::cli {

/// `raft promote`, on which `node promote` is based.
Applet raftPromoteApplet();

} // namespace qd::cli
