// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kubelet/pod_files.h"

/// The files that the kubelet keeps for CSI volumes. These functions block.
namespace qd::kube::kubelet::csi {

/// What a driver may have done for one volume of a pod. It is on disk before the driver is called.
struct MountRecord {
    kinds::CsiVolumeId id;
    bool isAttached = false;
    bool mayBeStaged = false;
    bool mayBePublished = false;

    bool operator==(const MountRecord &) const = default;
};
/// Of one pod, by Use::directory().
using MountRecords = QMap<QString, MountRecord>;

Result<MountRecords> loadRecords(const PodPaths &paths);
Result<void> saveRecords(const PodPaths &paths, const MountRecords &records);

/// Creates the parent of a target or staging path, with the vol_data.json that some drivers read.
Result<void> prepareMountPoint(const QString &path, const QJsonObject &description);
/// Removes the same and its empty parents. Never recursive: it fails if the path is still a mount
/// point, and leaves any files.
Result<void> removeMountPoint(const QString &path);
/// Unmounts a pod's volumes without their drivers, on a node that runs no pods any more. Continues
/// after a failure.
Result<void> detachMounts(const PodPaths &paths, const QString &podUid);

/// A symbolic link to the target path, which exists once the volume is ready.
QString linkOf(const PodPaths &paths, const QString &volume);
Result<void> linkVolume(const PodPaths &paths, const QString &volume, const QString &target);

} // namespace qd::kube::kubelet::csi
