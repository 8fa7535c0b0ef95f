// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/api/method.h"
#include "shared/model/health_problem.h"

namespace qd::api {

struct HealthReport {
    QString status;                ///< "healthy", "unknown", "warning" or "degraded"
    QList<HealthProblem> problems; ///< errors first, and causes before their effects
    QDateTime time;
    QD_FIELDS(status, problems, time)
};

inline constexpr Method<NoParameters, HealthReport> kClusterHealth{
    "cluster.health", Access::Viewer, "Get the cluster's problems, with causes and remedies."};
inline constexpr Collection<HealthProblem> kHealth{
    "health", "id", "The cluster's problems. It is empty only if every check ran and passed."};

} // namespace qd::api
