// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QPromise>
#include <QScopeGuard>
#include <QThreadPool>
#include <atomic>
#include <map>
#include <vector>

namespace qd::images {

/// Set when the result of work on another thread is no longer needed.
using CancelFlag = std::atomic<bool>;

QThreadPool &fileWorkers();

/// Runs `work(const CancelFlag &)` on another thread. It may outlive the task, so it must capture
/// by value.
template <class T, class Work>
Task<T> onWorker(Work work)
{
    const auto cancelled = std::make_shared<CancelFlag>(false);
    const auto cancel = qScopeGuard([cancelled] { *cancelled = true; });
    const auto promise = std::make_shared<QPromise<Result<T>>>();
    promise->start();
    fileWorkers().start([promise, cancelled, work = std::move(work)] {
        promise->addResult(Result<T>(work(*cancelled)));
        promise->finish();
    });
    auto finished = fromFuture<T>(promise->future());
    co_return co_await finished;
}

/// Runs the tasks concurrently. Gives their results in the same order, and never fails itself.
template <class T>
Task<std::vector<Result<T>>> allOf(std::vector<Task<T>> tasks)
{
    std::vector<std::optional<Result<T>>> pending(tasks.size());
    size_t running = tasks.size();
    QObject owner;
    auto finished = fromCallback<void>([&](const auto &done) {
        for (size_t i = 0; i < tasks.size(); ++i) {
            std::move(tasks[i]).spawn(&owner, [&, i, done](const Result<T> &result) {
                pending[i] = result;
                if (--running == 0)
                    done(Result<void>());
            });
        }
    });
    if (running > 0)
        co_await finished;
    std::vector<Result<T>> results;
    results.reserve(pending.size());
    for (auto &result : pending)
        results.push_back(std::move(result).value_or(fail(code::internal, "No result")));
    co_return results;
}

/// Lets concurrent callers share one task per key. A task is cancelled with its last caller.
template <class T>
class SharedTasks {
public:
    bool isRunning(const QString &key) const
    {
        const auto found = m_jobs.find(key);
        return found != m_jobs.end() && !found->second.expired();
    }

    /// Waits for the task that runs under `key`. Starts `task` only if there is none.
    Task<T> run(QString key, Task<T> task)
    {
        std::erase_if(m_jobs, [](const auto &entry) { return entry.second.expired(); });
        std::shared_ptr<Job> job = m_jobs[key].lock();
        const bool isFirst = !job;
        if (isFirst)
            m_jobs[key] = job = std::make_shared<Job>();
        auto finished = fromCallback<T>([&](const auto &done) {
            job->waiters.emplace_back(done);
            if (!isFirst)
                return;
            std::move(task).spawn(
                &job->owner, [this, key, raw = job.get()](const Result<T> &result) {
                    m_jobs.erase(key);
                    for (const auto &waiter : std::exchange(raw->waiters, {}))
                        waiter(result);
                });
        });
        co_return co_await finished;
    }

private:
    struct Job {
        std::vector<std::function<void(Result<T>)>> waiters;
        QObject owner;
    };
    std::map<QString, std::weak_ptr<Job>> m_jobs;
};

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

/// A completion callback for tasks that report their own failures.
inline constexpr auto kIgnoreResult = [](const auto &) {};

} // namespace qd::images
