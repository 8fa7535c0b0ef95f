// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <sys/types.h>

namespace qd::units {

/// Removes what a user or a group has of shared memory, semaphores and message queues, of System V
/// and of POSIX (RemoveIPC=). Those of root are left alone, and memory that somebody has in use.
void removeIpcOf(uid_t user, gid_t group);

} // namespace qd::units
