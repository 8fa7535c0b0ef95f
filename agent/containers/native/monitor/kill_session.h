// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <string>
#include <sys/types.h>

namespace qd::monitor {

/// Kills every process of a session, and leaves no zombie if each parent waits for its children.
/// It may reap the leader.
///
/// An orphan in a container goes to the container's first process, which often reaps nothing. So
/// the children die first, and each parent runs only until it has reaped them: a shell must not go
/// on to its next command.
void killSession(pid_t leader);

/// Kills the session of a probe runner's command, and resumes the runner if it is stopped.
void killProbe(const std::string &containerId, pid_t runner);

} // namespace qd::monitor
