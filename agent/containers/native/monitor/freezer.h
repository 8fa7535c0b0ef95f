// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/process.h"

/// The freezers of cgroup v1 and v2. A cgroup is named by its directory.
namespace qd::monitor {

inline bool setFrozen(const std::string &cgroup, bool isFrozen)
{
    const auto set = [&cgroup](const char *name, const char *value) {
        const FileDescriptor file(open((cgroup + name).c_str(), O_WRONLY | O_CLOEXEC));
        return file.isValid() && writeFully(file.get(), value);
    };
    return set("/cgroup.freeze", isFrozen ? "1" : "0") ||
           set("/freezer.state", isFrozen ? "FROZEN" : "THAWED");
}

/// Whether none of its processes runs, which includes a cgroup that has been removed.
inline bool isFrozen(const std::string &cgroup)
{
    return readSmallFile(cgroup + "/cgroup.events").find("frozen 1") != std::string::npos ||
           readSmallFile(cgroup + "/freezer.state") == "FROZEN\n" ||
           (access(cgroup.c_str(), F_OK) != 0 && errno == ENOENT);
}

} // namespace qd::monitor
