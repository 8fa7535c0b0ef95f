// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "shared/base/single_shot_timer.h"

namespace qd::volumes {

/// Measures this node's volumes, and stores the result when it has changed notably. It spends at
/// most a hundredth of the time on that. A node without volumes has no timer.
class UsageMeter : public QObject {
public:
    explicit UsageMeter(const operations::Context &context);

private:
    void note(const kube::ObjectPtr &volume);
    void run();
    /// False if the node has no volumes.
    Task<bool> measure();

    operations::Context m_context;
    int m_pauseMs = 0;        ///< short after a volume has changed, and then growing
    qint64 m_restUntilMs = 0; ///< monotonic
    TaskHandle m_running;
    SingleShotTimer m_timer{[this] { run(); }};
};

} // namespace qd::volumes
