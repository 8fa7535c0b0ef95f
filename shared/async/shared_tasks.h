// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <map>
#include <vector>

namespace qd {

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

} // namespace qd
