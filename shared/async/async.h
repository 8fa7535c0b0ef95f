// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QDeadlineTimer>
#include <QPromise>
#include <QThreadPool>

namespace qd {

/// Runs `function(arguments...)`, which returns a Result, on a thread of `pool`. The arguments are
/// copied, and it starts at once, not when the task is awaited.
template <class Function, class... Arguments>
auto inWorker(QThreadPool &pool, Function function, Arguments... arguments)
{
    using Outcome = std::invoke_result_t<Function, Arguments &...>;
    const auto promise = std::make_shared<QPromise<Outcome>>();
    promise->start();
    pool.start([promise, function, ... arguments = std::move(arguments)] {
        promise->addResult(std::invoke(function, arguments...));
        promise->finish();
    });
    return fromFuture(promise->future());
}

/// Waits until `condition` holds, checking it after each `signal`. The task resumes from the event
/// loop, never inside the emission. Error: code::deadline.
template <class Sender>
Task<> waitUntil(
    Sender *sender, void (Sender::*signal)(), std::function<bool()> condition,
    QDeadlineTimer deadline = QDeadlineTimer::Forever)
{
    while (!condition()) {
        if (deadline.hasExpired())
            co_return fail(code::deadline, QStringLiteral("Timed out"));
        const QScopedPointer<QObject, QScopedPointerDeleteLater> receiver(new QObject);
        auto woken = fromCallback<void>([&](const auto &done) {
            const auto wake = [done] { done(Result<void>()); };
            QObject::connect(sender, signal, receiver.get(), wake, Qt::QueuedConnection);
            if (!deadline.isForever())
                QTimer::singleShot(int(deadline.remainingTime()) + 1, receiver.get(), wake);
        });
        ignore(co_await woken);
    }
    co_return {};
}

/// Runs `task` as a task of `owner`, so that it completes even if the awaiting task is cancelled.
template <class T>
Task<T> shielded(QObject *owner, Task<T> task)
{
    auto outcome = fromCallback<T>([&](const auto &done) { std::move(task).spawn(owner, done); });
    co_return co_await outcome;
}

} // namespace qd
