// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/health/engine/services.h"
#include "agent/operations/volumes/engine/target_choice.h"
#include "shared/protocol/api/methods/health.h"

namespace qd::health {

/// The UIDs of the pods that a drain would evict from this node, and that no other could run.
/// `cordoned` has machine IDs. Pure.
QSet<QString> strandedPods(
    const QString &machineId, const kube::State &state, const QStringList &cordoned,
    volumes::TargetChoice &choice);

/// The sites that visitors lose without this node, at least until its pods run elsewhere. Pure.
QList<api::LostSite> lostSites(
    const QString &machineId, const kube::State &state, const QList<IngressRoute> &routes,
    const IngressSettings &ingress, const QSet<QString> &stranded = {});

} // namespace qd::health
