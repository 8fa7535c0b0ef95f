// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/tracing/activity.h"

namespace qd::tracing {

/// Reads /proc and, for the source "network", the TCP sockets of every network namespace. Blocks.
Result<Snapshot> takeSnapshot(const QStringList &sources);

/// The inode number of a process's namespace of a kind such as "mnt"; 0 if it cannot be read.
quint64 namespaceOf(qint64 pid, const char *kind);

} // namespace qd::tracing
