// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/containers/rkt/engine/manifest.h"

/// The stored description of a pod, and how it follows from the manifests.
namespace qd::appc {

inline constexpr int kPodRecordVersion = 1;
inline constexpr int kMaxPodPorts = 256;

struct AppRecord {
    QString id; ///< runc's, and the container's in the console
    QString name;
    QString imageName;
    QStringList imageIds; ///< the dependencies, then the app's own image
    QString tree;         ///< in the store; empty: the pod has its own copy
    /// The source of a mount is a path on the node, or the name of an empty volume.
    nativeruntime::Launch launch;
    QStringList preStart;
    QStringList postStop;
    QList<Port> sockets; ///< for socket activation, one port each
    qint64 cpuRequestMillicores = 0;
    qint64 memoryRequestBytes = 0;
    int pid = 0;
    std::optional<int> exitCode;
    QD_FIELDS(
        id, name, imageName, imageIds, tree, launch, preStart, postStop, sockets,
        cpuRequestMillicores, memoryRequestBytes, pid, exitCode)
};

struct PodRecord {
    int version = kPodRecordVersion;
    QDateTime created;
    QDateTime started;
    QDateTime finished;
    QList<AppRecord> apps;
    nativeruntime::SandboxSpec sandbox;
    QString address; ///< the requested one, then the assigned one
    bool interactive = false;
    bool registers = false; ///< with the metadata service
    bool released = false;  ///< nothing of the pod remains outside its directory
    int pid = 0;            ///< of stage1
    QString unit;
    bool ownsUnit = false; ///< the unit's own command is stage1, so stopping it stops only the pod
    bool verified = true;  ///< the preparation checked signatures
    QD_FIELDS(
        version, created, started, finished, apps, sandbox, address, interactive, registers,
        released, pid, unit, ownsUnit, verified)
};

/// Gives each mount point without a volume an empty one of its own. Docker fills a new volume with
/// the image's files, so such a mount point of a Docker image stays part of the app's writable
/// root.
void supplyMountPoints(
    PodManifest &pod, PodApp &member, App &app, bool isDockerImage, QStringList &warnings);
/// Leaves the user and what depends on the store to the caller. `acVersion` is that of the
/// manifest that `app` comes from. Appends what it ignores, and added capabilities, to `warnings`.
Result<AppRecord> planApp(
    const PodManifest &pod, const PodApp &member, const App &app, const QString &acVersion,
    QStringList &warnings);
/// The published ports, as SandboxSpec lists them. Every app must have its `app` section.
Result<QStringList> planPorts(const PodManifest &pod);

} // namespace qd::appc
