// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/node_host.h"

#include <QStringList>
#include <sys/types.h>

/// The parts of a node that only Linux has: namespaces, control groups, mounts, the first process.
namespace qd::host {

/// For a user who is not root: a user namespace in which he is. Does nothing for root.
Result<void> enterUserNamespace();

/// Moves this process into a control group of the node's own in every hierarchy where it may.
/// For cgroup v1 and hybrid machines; see unified_cgroup.h for v2.
/// Returns the groups' folders; empty when there are none (the unit engine then tracks by
/// subreaper).
QStringList enterControlGroups(const QString &name);
void leaveControlGroups(const QStringList &groups);
/// Thaws a cgroup of the v1 freezer and its descendants. Does nothing in other hierarchies.
void thawCgroupTree(const QString &directory);
/// Moves this process into the v1 cgroups of another process, as far as it may.
void joinControlGroupsOf(pid_t pid);

/// The node's first process: mounts, host name, then unit engine and agent until SIGTERM.
/// With a `hostPipe` other than -1, it writes one byte there when its mounts are complete, and
/// reboots by writing another and returning.
int runFirstProcess(const NodeSpec &spec, const QStringList &controlGroups, int hostPipe);

} // namespace qd::host
