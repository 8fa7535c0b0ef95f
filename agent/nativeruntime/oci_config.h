// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/nativeruntime/launch.h"
#include "agent/nativeruntime/users.h"

/// Builds the OCI runtime configuration. Pure.
namespace qd::nativeruntime {

/// What a container joins of its network sandbox.
struct SandboxAccess {
    QString hostname;
    bool usesHostNetwork = false;
    QString namespacePath; ///< empty: a new namespace with only a loopback interface
    QStringList readyHook; ///< a command that returns once the network works; may be empty
    QList<Mount> files;    ///< /etc/hosts and the like
};

/// The "process" object, which is also the input of `runc exec`. Adds HOME if it is missing.
QJsonObject ociProcess(const Process &process, const Credentials &user);

/// config.json for a bundle whose root is `rootfs`. The sources of the mounts must be paths.
/// `cgroup` is a name that is unique on the node.
QJsonObject ociConfig(
    const Launch &launch, const Credentials &user, const SandboxAccess &sandbox,
    const QString &cgroup);

} // namespace qd::nativeruntime
