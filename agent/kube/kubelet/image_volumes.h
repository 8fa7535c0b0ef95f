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

} // namespace qd::kube::kubelet
