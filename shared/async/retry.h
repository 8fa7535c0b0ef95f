// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

namespace qd {

/// Awaits the task `function(arguments...)` until it succeeds, with `delay` between attempts:
/// `co_await retry(500ms, &Cache::sync, &m_cache);`
template <class Function, class... Arguments>
std::invoke_result_t<Function, Arguments &...>
retry(std::chrono::milliseconds delay, Function function, Arguments... arguments)
{
    for (;;) {
        auto attempt = std::invoke(function, arguments...);
        auto result = co_await attempt;
        if (result)
            co_return std::move(result);
        co_await sleepFor(delay);
    }
}

} // namespace qd
