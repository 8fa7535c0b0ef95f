// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QFuture>
#include <QFutureWatcher>
#include <QObject>
#include <QTimer>
#include <chrono>
#include <coroutine>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

/// Coroutines for long asynchronous sequences. Usage and rules: shared/async/README.md.
namespace qd {

namespace task_detail {

/// Drives one spawned task and the tasks that it awaits, on one thread.
///
/// Every co_await returns to the loop in resume(). So the stack does not grow with steps that
/// complete synchronously, and a frame is never destroyed while it executes.
class Runner : public std::enable_shared_from_this<Runner> {
public:
    static std::shared_ptr<Runner> create();

    /// Takes ownership of `root`. The connection to `owner` keeps the runner alive.
    void start(QObject *owner, std::coroutine_handle<> root, std::function<void()> finished);

    void resume(std::coroutine_handle<> next);

    /// For the executing frame: what runs once it has suspended.
    void continueWith(std::coroutine_handle<> next) noexcept { m_next = next; }

    void cancel();

    bool isActive() const { return m_root && !m_cancelled; }

private:
    void finish();

    std::coroutine_handle<> m_root;
    std::coroutine_handle<> m_next;
    std::function<void()> m_finished;
    QMetaObject::Connection m_ownerConnection;
    bool m_executing = false;
    bool m_cancelled = false;
};

/// The state that an awaited callback completes. It is owned by the waiting frame, so a callback
/// that arrives after cancellation finds nothing.
template <class T>
struct PendingCallback {
    std::optional<Result<T>> result;
    Runner *runner = nullptr;
    std::coroutine_handle<> waiter;
};

template <class T>
struct CallbackAwaiter {
    PendingCallback<T> *pending;

    bool await_ready() const noexcept { return pending->result.has_value(); }
    template <class Promise>
    void await_suspend(std::coroutine_handle<Promise> waiter) const noexcept
    {
        pending->runner = waiter.promise().runner;
        pending->waiter = waiter;
    }
    void await_resume() const noexcept {}
};

} // namespace task_detail

/// Refers to a spawned task without owning it.
class TaskHandle {
public:
    TaskHandle() = default;
    explicit TaskHandle(std::weak_ptr<task_detail::Runner> runner)
        : m_runner(std::move(runner))
    {
    }

    /// Has the same effect as destroying the task's owner. Does nothing if the task has ended.
    void cancel() const;
    bool isRunning() const;

private:
    std::weak_ptr<task_detail::Runner> m_runner;
};

/// A coroutine that produces a Result<T>. It starts when it is awaited or spawned, at most once.
template <class T = void>
class [[nodiscard]] Task {
public:
    struct promise_type;
    using Frame = std::coroutine_handle<promise_type>;
    using DoneHandler = std::function<void(const Result<T> &)>;

    struct FinalAwaiter : std::suspend_always {
        void await_suspend(Frame frame) const noexcept
        {
            if (frame.promise().parent)
                frame.promise().runner->continueWith(frame.promise().parent);
        }
    };
    struct promise_type {
        // User-provided, so that the promise is not initialized from the coroutine's arguments.
        promise_type()
            : runner(nullptr)
        {
        }
        Task get_return_object() { return Task(Frame::from_promise(*this)); }
        std::suspend_always initial_suspend() const noexcept { return {}; }
        FinalAwaiter final_suspend() const noexcept { return {}; }
        void return_value(Result<T> value) { result.emplace(std::move(value)); }
        void unhandled_exception() const noexcept { std::terminate(); }

        task_detail::Runner *runner;
        std::coroutine_handle<> parent;
        std::optional<Result<T>> result;
    };
    struct Awaiter {
        Frame frame;

        bool await_ready() const noexcept { return false; }
        template <class Promise>
        void await_suspend(std::coroutine_handle<Promise> parent) const
        {
            frame.promise().runner = parent.promise().runner;
            frame.promise().parent = parent;
            frame.promise().runner->continueWith(frame);
        }
        Result<T> await_resume() const { return std::move(*frame.promise().result); }
    };

    Task(Task &&other) noexcept
        : m_frame(std::exchange(other.m_frame, nullptr))
    {
    }
    Task &operator=(Task &&) = delete;
    ~Task()
    {
        if (m_frame)
            m_frame.destroy();
    }

    Awaiter operator co_await() const noexcept
    {
        return {m_frame}; // the task keeps ownership
    }

    /// Runs the task up to its first wait, and calls `done` when it ends, which may be before this
    /// returns. Destroying `owner` cancels the task; `done` is then never called.
    TaskHandle spawn(QObject *owner, DoneHandler done) &&
    {
        const Frame frame = std::exchange(m_frame, nullptr);
        const auto runner = task_detail::Runner::create();
        frame.promise().runner = runner.get();
        runner->start(
            owner, frame, [frame, done = std::move(done)] { done(*frame.promise().result); });
        return TaskHandle(runner);
    }

private:
    explicit Task(Frame frame)
        : m_frame(frame)
    {
    }

    Frame m_frame;
};

/// Adapts a callback API. When awaited, calls `start(done)` and produces the first Result<T> that
/// is passed to `done`. Call `done` on the task's thread; later calls are ignored.
template <class T, class Start>
Task<T> fromCallback(Start start)
{
    using Pending = task_detail::PendingCallback<T>;
    const auto pending = std::make_shared<Pending>();
    start([weak = std::weak_ptr<Pending>(pending)](Result<T> result) {
        const auto target = weak.lock();
        if (!target || target->result)
            return;
        target->result.emplace(std::move(result));
        if (target->runner)
            target->runner->resume(target->waiter);
    });
    const task_detail::CallbackAwaiter<T> callback{pending.get()};
    co_await callback;
    co_return std::move(*pending->result);
}

/// Adapts a future, which may finish on any thread. One that is cancelled or ends without a result
/// gives code::cancelled. Cancelling the task does not cancel the future.
template <class T>
Task<T> fromFuture(QFuture<Result<T>> future)
{
    if (!future.isFinished()) {
        // The task resumes inside the watcher's signal, so the watcher is deleted later.
        const QScopedPointer<QFutureWatcher<Result<T>>, QScopedPointerDeleteLater> watcher(
            new QFutureWatcher<Result<T>>);
        auto finished = fromCallback<void>([&](const auto &done) {
            QObject::connect(
                watcher.get(), &QFutureWatcherBase::finished, [done] { done(Result<void>()); });
            watcher->setFuture(future);
        });
        ignore(co_await finished);
    }
    if (future.isCanceled() || future.resultCount() == 0)
        co_return fail(code::cancelled, QStringLiteral("The operation was cancelled"));
    co_return future.result();
}

/// A wait that cannot fail, so awaiting it gives no Result.
struct [[nodiscard]] Pause {
    struct Awaiter : Task<>::Awaiter {
        void await_resume() const {}
    };
    Awaiter operator co_await() const noexcept { return {task.operator co_await()}; }

    Task<> task;
};

/// Waits without blocking the thread.
Pause sleepFor(std::chrono::milliseconds duration);

/// Resumes from the event loop, for example to leave the signal in which the task was spawned.
Pause yield();

} // namespace qd
