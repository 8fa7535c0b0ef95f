// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/exec/mount_plan.h"
#include "agent/units/driver/exec/syscall_programs.h"

#include <sys/types.h>

namespace qd::units {

/// What a new process shuts itself into, laid out before the fork.
struct Confinement {
    bool ownMounts = false;
    MountPlan mounts;
    int network = -1; ///< a namespace to enter; -1: none
    int ipc = -1;
    bool ownHostname = false;
    bool ownUsers = false; ///< root and its own user are themselves, all others nobody
    uid_t uid = 0;
    gid_t gid = 0;
    quint64 bounding = kAllCapabilities;
    quint64 ambient = 0;
    int secureBits = 0; ///< the kernel's flags
    bool noNewPrivileges = false;
    std::vector<SyscallProgram> filters;
    QByteArray appArmorRequest; ///< "exec PROFILE"; empty: none
    bool isAppArmorOptional = false;
    int reportFile = -1; ///< for reportSkipped()
};

/// The part of a confinement that must come before the process becomes its user, and the part that
/// must come after. Both run in the new process and call nothing but the kernel. An exit status of
/// exit_status.h, with errno; 0: done.
int confineBefore(const Confinement &confinement);
int confineAfter(const Confinement &confinement);
/// After setgroups() and before setuid().
int enterOwnUsers(const Confinement &confinement);
/// Before setuid(): what ambient capabilities are made of must outlive it, and the right to set
/// flags of them.
int keepCapabilities(const Confinement &confinement);

} // namespace qd::units
