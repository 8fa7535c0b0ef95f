// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/node_host.h"

namespace qd::host {

bool hasOverlayFilesystem();

/// Gives a node with its own network its own /etc, /opt, /var/lib and /sys, and the cluster's
/// tools. Call it in the node's mount and network namespaces, after making the mounts private. The
/// node's changes are kept in NodeSpec::diskDir(). With hasOwnRoot(), no other file or disk of the
/// host is writable.
Result<void> mountNodeFilesystem(const NodeSpec &spec, const NodeNetwork &network);

/// For a node on the shared network: adds the update tools and, if possible, a mount point for
/// /etc/coreos. Neither changes the host.
Result<void> mountSharedFilesystem(const NodeSpec &spec);

/// Mounts a read-only view of /usr with the default update.conf. findmnt shows `source` for it.
/// Returns false if the kernel does not allow it.
bool mountUsr(const NodeSpec &spec, const QString &source);

/// Makes a slot's programs the targets of the tools' links, and sets /etc/os-release.
Result<void> exposeSlot(const NodeSpec &spec, const QString &programs, const QByteArray &osRelease);

/// Replaces a file atomically, and creates its directory if necessary.
Result<void> saveFile(const QString &path, const QByteArray &content, mode_t mode);

/// mount(2). The error names `target`.
Result<void> mountOn(
    const QString &target, const char *source, const char *type, unsigned long flags,
    const char *data = nullptr);

} // namespace qd::host
