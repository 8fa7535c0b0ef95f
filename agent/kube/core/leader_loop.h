// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/cache.h"
#include "agent/kube/core/leadership.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"

namespace qd::kube {

/// Runs a step on the leader: when it takes over, after a relevant change, and after a pause if the
/// step has failed or produced true. Steps do not overlap.
class LeaderLoop : public QObject {
public:
    static constexpr int kPauseMs = 5'000;

    LeaderLoop(
        Cache &cache, Leadership &leadership, const std::function<bool(const Change &)> &isRelevant,
        std::function<Task<bool>()> step)
        : m_leadership(leadership)
        , m_step(std::move(step))
    {
        connect(&leadership, &Leadership::changed, this, &LeaderLoop::wake);
        connect(&cache, &Cache::changed, this, [this, isRelevant](const Change &change) {
            if (isRelevant(change))
                wake();
        });
        wake();
    }

    void wake() { m_timer.start(0); }

private:
    void run()
    {
        m_isDue = m_running.isRunning();
        if (m_isDue || !m_leadership.isLeader())
            return;
        m_running = m_step().spawn(this, [this](const Result<bool> &repeats) {
            if (!repeats)
                qCWarning(lcNode).noquote() << repeats.error().text();
            if (!m_timer.isActive() && (m_isDue || repeats.value_or(true)))
                m_timer.start(m_isDue ? 0 : kPauseMs);
        });
    }

    Leadership &m_leadership;
    std::function<Task<bool>()> m_step;
    bool m_isDue = false;
    TaskHandle m_running;
    SingleShotTimer m_timer{[this] { run(); }};
};

} // namespace qd::kube
