// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/containers/native/users.h"

#include <QJsonArray>

/// Builds the OCI runtime configuration. Pure.
namespace qd::nativeruntime {

/// The "process" object, which is also the input of `runc exec`. Adds HOME if it is missing.
QJsonObject ociProcess(const Process &process, const Credentials &user);

struct NodeFeatures {
    bool canLimitSwap = false;       ///< runc refuses a swap limit that the kernel cannot enforce
    QJsonArray devices = {};         ///< added to the standard ones in a privileged container
    quint32 groupCount = UINT32_MAX; ///< of the node's user namespace
    QString appArmorProfile = {};    ///< from prepareAppArmor()
    int cpuCount = 0;                ///< with those that are offline
};

/// config.json for a bundle whose root is `rootfs`. The sources of the mounts must be paths.
/// `cgroup` is a name that is unique on the node.
QJsonObject ociConfig(
    const Launch &launch, const Credentials &user, const SandboxAccess &sandbox,
    const QString &cgroup, const NodeFeatures &node = {});

/// The file for runc, from a configuration or a process.
QByteArray ociText(const QJsonObject &object);

} // namespace qd::nativeruntime
