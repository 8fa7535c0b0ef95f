// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "shared/protocol/model/cluster_event.h"

#include <optional>

namespace qd::kube {

/// Selects the pod failures that become cluster events. Pure. A failure is reported once in
/// kRepeatMs for a pod, or for all pods of one controller.
class PodFailures {
public:
    static constexpr qint64 kRepeatMs = 600'000;
    static constexpr qsizetype kMaxRemembered = 4096;

    /// `reason` is that of a Warning event, or of a terminated container.
    std::optional<ClusterEvent>
    eventFor(const Object &pod, const QString &reason, const QString &message, qint64 nowMs);

private:
    QHash<QString, qint64> m_reportedMs;
};

} // namespace qd::kube
