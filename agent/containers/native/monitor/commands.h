// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <string>

namespace qd::monitor {

/// How runc addresses one container.
struct RuncContainer {
    std::string program;
    std::string stateDirectory;
    std::string id;
};

struct SupervisorOptions {
    RuncContainer container;
    std::string bundleDirectory; ///< config.json, the FIFOs and the mount point `rootfs`
    std::string dataDirectory;   ///< the overlay's `lower`, `upper` and `work`
    std::string restartPolicy;   ///< "no", "on-failure" or "always"
    int stopSignal = 0;
    bool hasTerminal = false;
};

/// Runs a container until it is stopped or its restart policy ends it. Returns the exit status.
int supervise(SupervisorOptions options);

/// Runs `directory`/process.json in a container and reports on kExecChannel. If the channel closes
/// first, it kills the command's session. It continues in the background and removes `directory`.
int execute(const RuncContainer &container, const std::string &directory, bool hasTerminal);

} // namespace qd::monitor
