// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

#include <QFutureWatcher>

namespace qd::cli {

/// Shows a bar for `future`, whose progress value counts up to `total`. Returns `future`.
template <class T>
QFuture<T> withProgress(Invocation &run, const QString &label, qint64 total, QFuture<T> future)
{
    if (!run.showProgress({label, 0, total}))
        return future;
    auto *const watcher = run.keep(std::make_unique<QFutureWatcher<T>>());
    QObject::connect(
        watcher, &QFutureWatcherBase::progressValueChanged, &run, [&run, label, total](int done) {
            run.showProgress({label, done, total});
        });
    watcher->setFuture(future);
    return future;
}

} // namespace qd::cli
