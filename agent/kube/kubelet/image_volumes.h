// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/root_directory.h"
#include "agent/kube/kubelet/pod_files.h"

/// Volumes that behave as in Docker, for the pods whose annotations request that.
namespace qd::kube::kubelet {

/// The directory of each volume on this node, by its path in the container.
using VolumeDirectories = QMap<QString, QString>;

/// It blocks.
Result<nativeruntime::RootDirectory> openImage(const QString &imageRoot);

/// Whether the pod of a Compose service has data on this node that a claim should hold or tie it
/// to.
bool needsOwnClaim(const PodPaths &paths, const QJsonObject &pod);

} // namespace qd::kube::kubelet
