// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/pod_files.h"

/// Volumes that behave as in Docker, for the pods whose annotations request that.
namespace qd::kube::kubelet {

/// The directory of each volume on this node, by its path in the container.
using VolumeDirectories = QMap<QString, QString>;

/// Moves the volumes that only the image declares from the run to the pod, and returns them.
VolumeDirectories keepImageVolumes(
    const PodPaths &paths, const QJsonObject &pod, const QString &container, ContainerPlan &plan);

/// Whether the pod requests the image's files for this mount of a claim.
bool wantsImageFiles(const QJsonObject &pod, const VolumeMount &mount);

/// Gives each empty or missing directory the image's files, with their owners and modes. It
/// completes an interrupted copy. It blocks.
Result<void> copyImageFiles(const QString &imageRoot, const VolumeDirectories &directories);

} // namespace qd::kube::kubelet
