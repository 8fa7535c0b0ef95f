// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>
#include <sys/types.h>

/// The cgroup of a local node on a machine that has only cgroup v2.
///
/// There, a cgroup that contains processes cannot pass controllers to its children. The caller's
/// own cgroup, such as a login session's scope, is therefore rarely a usable parent.
namespace qd::host::unified {

/// Whether /sys/fs/cgroup is the cgroup v2 hierarchy.
bool isInUse();

/// Creates an empty cgroup below the closest ancestor of the caller's cgroup that can pass on
/// controllers, and enables them. Returns its directory.
Result<QString> createCgroup(const QString &name);

/// Makes `directory` the root of a new cgroup namespace. The caller ends up in its child
/// init.scope, so that the unit engine can enable controllers in the root.
Result<void> enterAsNamespaceRoot(const QString &directory);

/// Moves the caller into the cgroup of another process, if it may.
void joinCgroupOf(pid_t pid);

/// A command prefix that runs a program in a scope delegated by the user's systemd instance. Empty
/// if createCgroup() does not need one, or if systemd cannot provide one.
QStringList delegationCommand();

} // namespace qd::host::unified
