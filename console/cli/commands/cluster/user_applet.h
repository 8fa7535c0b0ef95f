// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"
#include "shared/async/task.h"

namespace qd::cli {

/// A subcommand of `qdctl access`, whose name starts `example`.
Applet userApplet(const QString &example, const char *summary, Task<> (*task)(Invocation &));

} // namespace qd::cli
