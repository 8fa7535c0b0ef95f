// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/pod_files.h"
#include "shared/async/task.h"

#include <QThreadPool>

/// A system call on an NFS mount can wait forever for its server. These functions make theirs in
/// child processes, which they abandon after a timeout. They do nothing for a pod without NFS.
namespace qd::kube::kubelet {

/// Call it after createVolumes(). It gives up once `isCancelled` returns true.
Task<> mountNfsVolumes(PodPaths paths, ClaimedVolumes volumes, std::function<bool()> isCancelled);
/// Has the functions below treat a CSI volume like an NFS volume. It blocks.
Result<void> markRemoteVolume(const PodPaths &paths, const QString &name);
/// Fails unless the server of each NFS volume among `mounts` responds.
Task<> checkNfsServers(PodPaths paths, QList<VolumeMount> mounts);
/// Unmounts and removes the run directory. Call it before removeVolumes().
Task<> detachNfsVolumes(PodPaths paths);

/// A subPath can wait forever for its NFS server, so such mounts do not get the `usual` threads.
QThreadPool &
poolForMounts(const PodPaths &paths, const QList<VolumeMount> &mounts, QThreadPool &usual);

} // namespace qd::kube::kubelet
