// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

namespace qd::kube {

/// A restart that may not be the last. Without a probe, a container is ready between its crashes.
struct RecentRestart {
    /// From the least to the most severe.
    enum class Pattern {
        Occasional,
        SlowCrashes, ///< after runs of 10 s to 10 minutes; a Compose service then never backs off
        FastCrashes,
    };
    Pattern pattern = Pattern::Occasional;
    qint64 exitCode = 0;
    /// A container that keeps crashing must first run twice as long as last time.
    qint64 settlesAtMs = 0;
};

/// The most severe one among the pod's containers that has not settled by that time.
std::optional<RecentRestart>
recentRestartOf(const QList<QJsonObject> &containerStatuses, qint64 nowMs);

} // namespace qd::kube
