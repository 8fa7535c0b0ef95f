// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd {

/// Include this to pass a Result in a signal: Qt's meta-type system compares its arguments.
inline bool operator==(const Error &left, const Error &right)
{
    return left.code == right.code && left.text() == right.text();
}

} // namespace qd
