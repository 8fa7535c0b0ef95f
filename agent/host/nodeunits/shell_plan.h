// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/node_shell.h"
#include "shared/protocol/model/unit_run.h"

/// The transient unit that runs an interactive shell. Pure.
namespace qd::nodeunits {

inline constexpr int kMaxShellSize = 10'000; ///< in columns and in rows

/// The main process of the unit that a shell enters.
struct ShellTarget {
    uint pid = 0;
    uint uid = 0;
    uint gid = 0;
};

/// `status` is the content of /proc/PID/status.
Result<ShellTarget> shellTargetOf(uint pid, const QByteArray &status);

/// `caller` appears in the unit's description. Errors: code::badInput.
Result<UnitRun> shellCommand(
    const api::NodeShell &request, const std::optional<ShellTarget> &target, const QString &caller);

} // namespace qd::nodeunits
