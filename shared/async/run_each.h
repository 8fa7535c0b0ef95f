// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/run_all.h"

namespace qd {

template <class Key, class T>
using KeyedResults = QList<std::pair<Key, Result<T>>>;

/// Runs `taskFor(key)` for all keys concurrently, and keeps their order. It never fails.
template <class T, class Key, class TaskFor>
Task<KeyedResults<Key, T>> runEach(QList<Key> keys, TaskFor taskFor)
{
    std::vector<Task<T>> tasks;
    std::ranges::transform(keys, std::back_inserter(tasks), taskFor);
    auto all = runAll(std::move(tasks));
    auto results = co_await all;
    KeyedResults<Key, T> keyed;
    for (const Key &key : std::as_const(keys))
        keyed.append({key, results->takeFirst()});
    co_return keyed;
}

} // namespace qd
