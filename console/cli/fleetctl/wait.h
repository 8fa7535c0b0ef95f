// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QEventLoop>
#include <QFutureWatcher>
#include <QPromise>

namespace qd::fleetctl {

/// What the future brings. fleetctl does one thing after the other: it may wait.
template <class T>
T await(const QFuture<T> &future)
{
    QEventLoop loop;
    QFutureWatcher<T> watcher;
    QObject::connect(&watcher, &QFutureWatcherBase::finished, &loop, &QEventLoop::quit);
    watcher.setFuture(future);
    if (!watcher.isFinished())
        loop.exec();
    return watcher.result();
}

/// What comes of something, by whichever way it is heard of first.
template <class T>
class Outcome {
public:
    Outcome() { m_promise.start(); }
    void settle(const T &value)
    {
        if (m_promise.future().isFinished())
            return;
        m_promise.addResult(value);
        m_promise.finish();
    }
    T wait() { return await(m_promise.future()); }

private:
    QPromise<T> m_promise;
};

} // namespace qd::fleetctl
