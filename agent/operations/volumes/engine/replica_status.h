// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/replica_plan.h"
#include "shared/protocol/api/methods/volumes.h"

/// What users see of replication.
namespace qd::volumes {

/// Completes the row of a volume that is replicated, or should be.
void describeReplicas(
    const kube::State &state, const kube::Object &volume, const ReplicaReports &reports,
    LocalVolume &row);

/// What happens to the volumes and pods of a node if it fails now.
QList<api::NodeRisk> risksOf(
    const kube::State &state, const ReplicaReports &reports, const QString &node,
    TargetChoice &choice);

} // namespace qd::volumes
