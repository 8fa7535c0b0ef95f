// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <vector>

namespace qd {

/// Runs the tasks concurrently and produces their results in the same order. It never fails.
template <class T>
Task<QList<Result<T>>> runAll(std::vector<Task<T>> tasks)
{
    QList<Result<T>> results(qsizetype(tasks.size()), fail(Error()));
    qsizetype unfinished = results.size();
    QObject owner; // cancels the tasks with this one
    auto finished = fromCallback<void>([&](const auto &done) {
        for (qsizetype i = 0; i < results.size(); ++i) {
            std::move(tasks[size_t(i)]).spawn(&owner, [&, i, done](const Result<T> &result) {
                results[i] = result;
                if (--unfinished == 0)
                    done(Result<void>());
            });
        }
    });
    if (!results.isEmpty())
        ignore(co_await finished);
    co_return results;
}

/// Runs the tasks concurrently, and fails if any of them does. Cancelling it cancels them.
inline Task<> runAllOrFail(std::vector<Task<>> tasks)
{
    auto all = runAll(std::move(tasks));
    const auto results = co_await all;
    for (const Result<void> &result : *results)
        QD_CO_TRY(result);
    co_return {};
}

} // namespace qd
