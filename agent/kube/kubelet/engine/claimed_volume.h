// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kubelet {

/// The directory on this node behind a pod's claim.
struct ClaimedVolume {
    QString path;
    QString type;       ///< as that of a hostPath
    bool isNew = false; ///< it may be created, with the permissions of an emptyDir
};
/// By the name of the pod's volume.
using ClaimedVolumes = QMap<QString, ClaimedVolume>;

inline QString managedVolumePath(const QString &stateDirectory, const QString &volumeName)
{
    return stateDirectory + "/kube/volumes/" + volumeName;
}

/// Fails with code::notFound while a claim is not bound.
Result<ClaimedVolumes>
resolveClaims(const State &state, const QJsonObject &pod, const QString &stateDirectory);

} // namespace qd::kube::kubelet
