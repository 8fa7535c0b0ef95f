// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/oci_config.h"
#include "agent/containers/rkt/pods.h"

/// What the apps of a pod share, and the bundles through which runc joins it.
namespace qd::appc {

/// Process 1 of the pod. It has no privileges and an empty root, and only holds the namespaces.
/// When `lifeline` closes it exits, and the kernel kills the rest of the pod.
struct PodInit {
    pid_t pid = 0;
    FileDescriptor lifeline;

    QString namespacePath(const char *type) const
    {
        return QStringLiteral("/proc/%1/ns/%2").arg(pid).arg(type);
    }
};

Result<PodInit> startPodInit(const Pod &pod);
/// Mounts the app's root in the caller's mount namespace.
Result<void> mountAppRoot(const Pod &pod, const AppRecord &app);
/// Takes the sockets that the service manager has passed for the app's activated ports, and
/// creates the others in the given network namespace. An empty path means the caller's.
Result<std::vector<FileDescriptor>>
openAppSockets(const AppRecord &app, const QString &namespacePath);
/// config.json for the app's main program, or for the handler in `handler`.
QByteArray appConfig(
    const Pod &pod, const AppRecord &app, const QStringList &handler, const PodInit &init,
    const nativeruntime::SandboxAccess &sandbox);

} // namespace qd::appc
