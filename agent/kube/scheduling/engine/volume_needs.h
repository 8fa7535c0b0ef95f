// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/kube/scheduling/engine/fit.h"

namespace qd::kube::scheduling {

/// For each claim, the number of placed pods that use it, by node.
using ClaimUsers = std::map<Key, QHash<QString, qint64>>;

/// Where a pod's claims let it run. A claim gets its volume after its first pod has been placed;
/// until then, its other pods follow that one.
struct VolumeNeeds {
    QString obstacle;                           ///< why no node will do
    QList<QList<NodeConstraints>> choices = {}; ///< a node must match one entry of each list

    static VolumeNeeds of(const State &state, const QList<Key> &claims, const ClaimUsers &users);
    bool allows(const NodeTraits &node) const;
};

/// Whether the pod's ReplicaSet has more pods than replicas, or is gone. A former leader or a write
/// that commits late can create such a pod. It must not get a claim before the controller has
/// deleted the surplus, because it could be a second writer. Whoever sees the pod also sees all
/// earlier writes, so this holds with two schedulers too.
bool isSurplusReplica(const State &state, const Object &pod);

/// The nodes that can mount a PersistentVolume.
NodeConstraints reachOf(const Object &volume);

} // namespace qd::kube::scheduling
