// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::network {

/// Replaces the file atomically, creating its directory; empty content removes it. Returns
/// whether anything changed.
Result<bool> updateFile(const QString &path, const QByteArray &content);

} // namespace qd::network
