// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/single_shot_timer.h"

#include <memory>

namespace qd::health {

/// An object that exists from its first use until it has not been used for a while.
template <class T>
class OnDemand {
public:
    /// Creates the object from the arguments if necessary, and keeps it for at least `keepMs`.
    template <class... Arguments>
    T &use(int keepMs, Arguments &&...arguments)
    {
        if (!m_object)
            m_object = std::make_unique<T>(std::forward<Arguments>(arguments)...);
        m_expiry.start(std::max(keepMs, m_expiry.remainingTime()));
        return *m_object;
    }

private:
    std::unique_ptr<T> m_object;
    SingleShotTimer m_expiry{[this] { m_object.reset(); }};
};

} // namespace qd::health
