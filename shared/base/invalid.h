// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd {

/// A failure with code::badInput.
inline tl::unexpected<Error> invalid(const QString &message)
{
    return fail(code::badInput, message);
}

/// Fails with code::badInput unless `condition` holds.
inline Result<void> require(bool condition, const QString &message)
{
    return condition ? Result<void>() : invalid(message);
}

} // namespace qd
