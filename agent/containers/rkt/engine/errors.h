// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/limits.h"
#include "shared/base/result.h"

/// Returns from the calling function if `expression`, a Result, holds an error.
#define RETURN_IF_ERROR(expression)                                                                \
    do {                                                                                           \
        if (const auto &checkedResult = (expression); !checkedResult)                              \
            return ::qd::fail(checkedResult.error());                                              \
    } while (false)

namespace qd::appc {

using images::quoted;

inline tl::unexpected<Error> invalid(const QString &message)
{
    return fail(code::badInput, message);
}

inline Result<void> require(bool condition, const QString &message)
{
    return condition ? Result<void>() : invalid(message);
}

} // namespace qd::appc
