// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

namespace qd {

/// Cancels the task, and fails with code::deadline, if it has not ended in time.
template <class T>
Task<T> withTimeout(Task<T> task, std::chrono::milliseconds timeout)
{
    QObject owner; // cancels whichever has not ended
    auto first = fromCallback<T>([&](const auto &done) {
        std::move(task).spawn(&owner, done);
        sleepFor(timeout).task.spawn(&owner, [done](const Result<void> &) {
            done(fail(code::deadline, QStringLiteral("Timed out")));
        });
    });
    co_return co_await first;
}

} // namespace qd
