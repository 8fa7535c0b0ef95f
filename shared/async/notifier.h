// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <vector>

namespace qd {

/// Lets tasks wait until a condition may have changed.
class Notifier {
public:
    Task<> wait()
    {
        return fromCallback<void>([this](const auto &done) { m_waiters.emplace_back(done); });
    }
    void notify()
    {
        for (const auto &waiter : std::exchange(m_waiters, {}))
            waiter(Result<void>());
    }

private:
    std::vector<std::function<void(Result<void>)>> m_waiters;
};

} // namespace qd
