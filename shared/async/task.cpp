// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/async/task.h"

namespace qd {

namespace task_detail {

std::shared_ptr<Runner> Runner::create()
{
    return std::make_shared<Runner>();
}

void Runner::start(QObject *owner, std::coroutine_handle<> root, std::function<void()> finished)
{
    m_root = root;
    m_finished = std::move(finished);
    m_ownerConnection = QObject::connect(
        owner, &QObject::destroyed, [self = shared_from_this()] { self->cancel(); });
    resume(root);
}

void Runner::resume(std::coroutine_handle<> next)
{
    if (!isActive())
        return;
    m_next = next;
    const auto keepAlive = shared_from_this();
    m_executing = true;
    while (m_next && !m_cancelled)
        std::exchange(m_next, nullptr).resume();
    m_executing = false;
    if (m_cancelled || m_root.done())
        finish();
}

void Runner::cancel()
{
    m_cancelled = true;
    if (m_root && !m_executing)
        finish();
}

void Runner::finish()
{
    const auto keepAlive = shared_from_this();
    const auto root = std::exchange(m_root, nullptr);
    const auto finished = std::exchange(m_finished, nullptr);
    QObject::disconnect(m_ownerConnection);
    if (!m_cancelled)
        finished();
    root.destroy();
}

} // namespace task_detail

void TaskHandle::cancel() const
{
    if (const auto runner = m_runner.lock())
        runner->cancel();
}

bool TaskHandle::isRunning() const
{
    const auto runner = m_runner.lock();
    return runner && runner->isActive();
}

Pause sleepFor(std::chrono::milliseconds duration)
{
    return {fromCallback<void>([duration](const auto &done) {
        QTimer::singleShot(duration, Qt::PreciseTimer, [done] { done(Result<void>()); });
    })};
}

Pause yield()
{
    return sleepFor(std::chrono::milliseconds(0));
}

} // namespace qd
