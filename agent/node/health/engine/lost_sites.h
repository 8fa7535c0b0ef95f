// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/health/engine/services.h"
#include "shared/protocol/api/methods/health.h"

namespace qd::health {

/// The sites that visitors lose without this node, at least until its pods run elsewhere. Pure.
QList<api::LostSite> lostSites(
    const QString &machineId, const kube::State &state, const QList<IngressRoute> &routes,
    const IngressSettings &ingress);

} // namespace qd::health
