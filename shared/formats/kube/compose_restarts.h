// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/compose_pod.h"

/// Compose's `depends_on.restart`.
namespace qd::kube::composepod {

/// On a workload: the services after which it restarts, separated by commas.
inline constexpr const char *kRestartsWith = "quarterdeck/restarts-with";

/// Whether a stored Deployment runs, and restarts after one of these services.
inline bool restartsWith(const QJsonObject &workload, const QStringList &services)
{
    return integerAt(workload, "spec.replicas") > annotationOf(workload, kSucceeded).toInt() &&
           std::ranges::any_of(
               annotationOf(workload, kRestartsWith).split(u',', Qt::SkipEmptyParts),
               [&services](const QString &name) { return services.contains(name); });
}

} // namespace qd::kube::composepod
