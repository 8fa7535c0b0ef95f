// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::backup {

inline constexpr const char *kRepositoryInUse = "the repository is in use";
inline constexpr const char *kTargetIsFull = "the target is full";

/// The error for what restic printed on failure. Its text decides the code, because version 0.14
/// exits with 1 for every cause: code::denied, code::noSpace, code::nodeUnreachable, code::corrupt,
/// code::conflict for a lock, code::notFound for a missing repository, and otherwise code::io.
Error resticError(const QByteArray &errors);

} // namespace qd::backup
