// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/pod_files.h"

namespace qd::kube::kubelet {

/// Whether the pod names a version of its service's uploaded files.
bool hasUploadedFiles(const QJsonObject &pod);
/// Puts that version in place, if the project's claim has it and holds another. It blocks.
/// Fails with code::io if it should be repeated.
Result<void> restoreUploadedFiles(const PodPaths &paths, const QJsonObject &pod);

} // namespace qd::kube::kubelet
