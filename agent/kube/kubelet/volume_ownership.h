// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "shared/async/task.h"

#include <QThreadPool>

namespace qd::kube::kubelet {

/// For work on a volume that may take long, or wait forever for its server.
QThreadPool &slowVolumePool();

/// Gives the files of a volume to the pod's fsGroup, if it has one. It follows no links below
/// `path`, and fails beyond 512 levels of directories. It blocks.
Result<void> applyFsGroup(const QString &path, const QJsonObject &pod);
/// The same for each claim that takes the group.
Task<> applyFsGroupToClaims(ClaimedVolumes claims, QJsonObject pod);

} // namespace qd::kube::kubelet
