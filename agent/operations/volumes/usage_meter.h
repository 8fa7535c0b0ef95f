// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/volumes/engine/usage_report.h"

namespace qd::volumes {

/// Measures this node's volumes, and stores the result when it has changed notably. It spends at
/// most a hundredth of the time on that. A node without volumes has no timer.
class UsageMeter {
public:
    explicit UsageMeter(const operations::Context &context);

private:
    void decide(operations::Step &step);
    Task<VolumeUsage> usageOf(kube::ObjectPtr volume) const;
    Task<> measure(std::vector<kube::ObjectPtr> volumes);

    operations::Context m_context;
    std::vector<kube::ObjectPtr> m_volumes;
    qint64 m_pauseMs = 0; ///< doubles from the last change of a volume on
    qint64 m_dueMs = operations::Step::kForever;
    qint64 m_restUntilMs = 0;
    operations::Controller m_controller;
};

} // namespace qd::volumes
