// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/change_reporter.h"

namespace qd::http {

Answer ChangeReporter::track(const Answer &answer, Change change) const
{
    change.target.truncate(kMaxChangeTarget);
    return answer.observed(
        [weak = std::weak_ptr(m_observer), change = std::move(change)](int status) mutable {
            change.status = status;
            if (const auto observer = weak.lock(); observer && *observer)
                (*observer)(change);
        });
}

} // namespace qd::http
