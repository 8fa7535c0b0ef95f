// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/support.h"

namespace qd::kube::admission {

UnsupportedFields unsupportedInWorkloads()
{
    constexpr auto warn = UnsupportedField::Verdict::Warn;
    return {
        {"podFailurePolicy", warn, "every failed pod counts towards backoffLimit"},
        {"successPolicy", warn, "a Job succeeds only when it has all its completions"},
        {"backoffLimitPerIndex", warn, "only backoffLimit limits a Job's failures"},
        {"maxFailedIndexes", warn, "only backoffLimit limits a Job's failures"},
    };
}

} // namespace qd::kube::admission
