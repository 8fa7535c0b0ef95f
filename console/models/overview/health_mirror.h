// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/collection_mirror.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/incidents.h"

namespace qd::models {

/// The agent's problems and incidents.
struct HealthMirror {
    void follow(session::Client *client, const std::function<void()> &changed)
    {
        problems.follow(client, api::kHealth, changed);
        incidents.follow(client, api::kIncidents, changed);
    }

    bool isSettled() const { return problems.isSettled && incidents.isSettled; }

    /// Worst first. A capture may lack incidents; they are then made from `fallback()`.
    health::Incidents ranked(const std::function<health::Problems()> &fallback) const
    {
        if (incidents.isSettled && incidents.rows.isEmpty())
            return health::incidentsOf(fallback(), {});
        return health::rankedIncidents(incidents.rows.values());
    }

    CollectionMirror<HealthProblem> problems;
    CollectionMirror<Incident> incidents;
};

} // namespace qd::models
