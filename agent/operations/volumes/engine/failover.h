// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/target_choice.h"

/// Whether the pods of a replicated volume can follow it to its other copy.
namespace qd::volumes {

/// Empty unless the volume is replicated, and its peer is current.
QString currentPeerOf(const kube::Object &volume);

/// What prevents a failover to any node; empty if nothing does.
QString lastingObstacle(const kube::State &state, const kube::ObjectPtr &volume);

enum class Followers {
    All, ///< the pods that have a node
    Any, ///< one running pod is better than none
};

/// Why the volume's pods could not start on its other copy; empty if they could.
QString failoverObstacle(
    const kube::State &state, const kube::ObjectPtr &volume, TargetChoice &choice,
    Followers followers);

/// At most 16 images of these pods, sorted, without those that need a pod's credentials.
QStringList pullableImagesOf(const Objects &pods);

/// The best of `candidates` for the volume's pods, if their replicated and unbound claims come too.
Result<QString> chooseForPods(
    const kube::State &state, const kube::ObjectPtr &volume, TargetChoice &choice,
    const QStringList &candidates);

} // namespace qd::volumes
