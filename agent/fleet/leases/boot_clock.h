// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/clock.h"

#include <ctime>

namespace qd::fleet {

/// The machine's clocks, of which the monotonic one goes on while the machine sleeps: a machine
/// that wakes up knows that the others have waited. The same in all processes.
class BootClock final : public Clock {
public:
    qint64 monotonicMs() const override
    {
        timespec now{};
        clock_gettime(CLOCK_BOOTTIME, &now);
        return qint64(now.tv_sec) * 1000 + now.tv_nsec / 1'000'000;
    }
    qint64 wallUs() const override { return m_system.wallUs(); }

private:
    SystemClock m_system;
};

} // namespace qd::fleet
