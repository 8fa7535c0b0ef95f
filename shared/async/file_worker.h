// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/async.h"

#include <QScopeGuard>
#include <atomic>

namespace qd {

/// Set when the result of work on another thread is no longer needed.
using CancelFlag = std::atomic<bool>;

inline QThreadPool &fileWorkers()
{
    // Enough threads that short reads do not queue behind scans of large archives.
    constexpr int maxThreads = 16;
    static QThreadPool pool;
    pool.setMaxThreadCount(maxThreads);
    return pool;
}

/// When awaited, runs `work(const CancelFlag &)` on one of fileWorkers(). The work may outlive the
/// task, so it must capture by value.
template <class T, class Work>
Task<T> onWorker(Work work)
{
    const auto cancelled = std::make_shared<CancelFlag>(false);
    const auto cancel = qScopeGuard([cancelled] { *cancelled = true; });
    auto finished = inWorker(
        fileWorkers(), [cancelled, work = std::move(work)] { return Result<T>(work(*cancelled)); });
    co_return co_await finished;
}

} // namespace qd
