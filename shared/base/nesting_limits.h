// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArrayView>

/// Limits for formats whose parsers build a whole tree before the caller can check it. The checks
/// take one pass and do not validate the syntax. Errors are code::limit.
namespace qd {

inline constexpr qsizetype kMaxJsonDepth = 100;
inline constexpr qsizetype kMaxJsonValues = 4'000'000;
/// Tables, arrays and dots in keys, in total. This also bounds the depth.
inline constexpr qsizetype kMaxTomlContainers = 1'000;

Result<void> checkJsonNesting(QByteArrayView text);
Result<void> checkTomlNesting(QByteArrayView text);

} // namespace qd
