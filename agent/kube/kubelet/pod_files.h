// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/engine/launch_plan.h"

/// A pod's directories and mounts. These functions block.
namespace qd::kube::kubelet {

inline constexpr int kStoredPodVersion = 1;
inline constexpr qsizetype kMaxTerminationMessageBytes = 4096;

struct PodPaths {
    PodPaths(const nativeruntime::Layout &layout, const QString &uid)
        : state(parent(layout) + u'/' + uid)
        , run(layout.runDirectory + "/kube/pods/" + uid)
    {
    }
    static QString parent(const nativeruntime::Layout &layout)
    {
        return layout.stateDirectory + "/kube/pods";
    }

    QString message(const QString &runId) const { return state + "/messages/" + runId; }
    QString ipcNamespace() const { return run + "/ipc"; }
    /// These two exist only with `hostUsers: false`.
    QString userNamespace() const { return run + "/user"; }
    QString netNamespace() const { return run + "/net"; }
    /// Written last, so it shows that the sandbox is complete. It holds Observation::sandbox.
    QString marker() const { return run + "/sandbox"; }

    QString state;
    QString run; ///< a tmpfs
};

/// The files of each projected volume, by the volume's name.
using Projections = QMap<QString, ProjectedFiles>;

/// Whether it is safe in a file name and a unit name.
bool isPodUid(const QString &text);

Error volumeError(const Error &cause, const QString &volume);

Result<void> savePod(const PodPaths &paths, const QJsonObject &pod);
Result<QJsonObject> loadPod(const PodPaths &paths);

/// Creates the volumes, the IPC namespace and /dev/shm. An emptyDir on disk keeps its files.
Result<void>
createVolumes(const PodPaths &paths, const QJsonObject &pod, const Projections &projections);
/// Call it after createVolumes(). The mounts let a container restart without the cache.
/// It leaves out NFS volumes.
Result<void>
mountClaims(const PodPaths &paths, const QJsonObject &pod, const ClaimedVolumes &claims);
/// Replaces the files of each volume atomically, if they have changed.
Result<void>
writeProjections(const PodPaths &paths, const QJsonObject &pod, const Projections &projections);
/// Removes the run directory with its mounts and, unless `keepsData`, the emptyDir volumes.
Result<void> removeVolumes(const PodPaths &paths, bool keepsData);

/// All mounts of one run of a container, with its file for the termination message.
Result<QList<nativeruntime::Mount>> prepareRunMounts(
    const PodPaths &paths, const QJsonObject &pod, const QJsonObject &container,
    const QString &runId, const ContainerPlan &plan);
/// Binds the PID namespace of a run's process to a file, and returns its path.
Result<QString> pinPidNamespace(const PodPaths &paths, const QString &runId, int pid);
/// Empty for a pod that uses the node's.
Result<std::optional<nativeruntime::UserNamespace>>
userNamespaceOf(const PodPaths &paths, const QJsonObject &pod);
QString readTerminationMessage(const PodPaths &paths, const QString &runId);

NodeFacts readNodeFacts(bool usesHostNetwork);

} // namespace qd::kube::kubelet
