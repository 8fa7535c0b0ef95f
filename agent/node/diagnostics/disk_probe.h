// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/doctor.h"

namespace qd::diagnostics {

/// Measures the file system of `directory`, and writes and syncs a temporary file. Blocks.
api::DiskProbe probeDisk(const QString &directory);

} // namespace qd::diagnostics
