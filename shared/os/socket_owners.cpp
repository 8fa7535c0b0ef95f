// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/socket_owners.h"

#include "shared/os/proc.h"

#include <filesystem>

namespace qd::os {

QHash<quint64, pid_t> socketOwners()
{
    namespace fs = std::filesystem;
    constexpr std::string_view prefix = "socket:[";
    QHash<quint64, pid_t> owners;
    for (const pid_t pid : allProcesses()) {
        std::error_code gone; // processes and their files may vanish at any time
        for (fs::directory_iterator file("/proc/" + std::to_string(pid) + "/fd", gone);
             !gone && file != fs::directory_iterator(); file.increment(gone)) {
            const std::string target = fs::read_symlink(file->path(), gone);
            if (target.starts_with(prefix))
                owners.insert(strtoull(target.c_str() + prefix.size(), nullptr, 10), pid);
        }
    }
    return owners;
}

} // namespace qd::os
