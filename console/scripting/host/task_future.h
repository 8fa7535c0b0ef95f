// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QPromise>

namespace qd::scripting {

/// Destroying `owner`'s children cancels the task.
template <class T>
QFuture<Result<T>> runInScope(QObject *owner, Task<T> task)
{
    const auto promise = std::make_shared<QPromise<Result<T>>>();
    auto *const scope = new QObject(owner);
    promise->start();
    std::move(task).spawn(scope, [promise, scope](const Result<T> &result) {
        promise->addResult(result);
        promise->finish();
        scope->deleteLater();
    });
    return promise->future();
}

} // namespace qd::scripting
