// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/paths.h"
#include "shared/base/result.h"

/// The IP addresses that `quarterdeckd reconnect` passes to an agent. They are in a file, because
/// an agent that waits for its address has no port.
namespace qd::reconnect {

inline constexpr qsizetype kMaxHints = 64;

Result<void> saveHints(const node::NodePaths &paths, const QStringList &addresses);
/// Empty 10 minutes after they were saved.
QStringList loadHints(const node::NodePaths &paths);

} // namespace qd::reconnect
