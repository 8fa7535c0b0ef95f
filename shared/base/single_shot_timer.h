// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QTimer>
#include <functional>

namespace qd {

/// A single-shot timer with its action, meant as a member of the object that the action uses.
/// start() postpones a pending run; schedule() does not, so it coalesces a burst of requests.
class SingleShotTimer : public QTimer {
public:
    explicit SingleShotTimer(std::function<void()> action, int intervalMs = 0)
    {
        setSingleShot(true);
        setInterval(intervalMs);
        connect(this, &QTimer::timeout, this, std::move(action));
    }

    /// Starts the timer unless it is running.
    void schedule()
    {
        if (!isActive())
            start();
    }
};

} // namespace qd
