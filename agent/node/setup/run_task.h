// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

#include <QCoreApplication>

namespace qd::node {

/// Runs the application's event loop, which must not be running, until the task has ended.
template <class T>
Result<T> runTask(Task<T> task)
{
    QObject owner;
    std::optional<Result<T>> outcome;
    std::move(task).spawn(&owner, [&](const Result<T> &result) {
        outcome = result;
        QCoreApplication::exit();
    });
    while (!outcome)
        QCoreApplication::exec();
    return *outcome;
}

} // namespace qd::node
