// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/arguments.h"
#include "console/client/logs/log_position.h"

/// Where `qdctl journal` begins, and where it notes how far it came.
namespace qd::cli {

/// By --cursor, --after-cursor or --cursor-file; empty without them, or while that file is not
/// there. Errors: code::badInput for what is no cursor, code::io for a file that cannot be read.
Result<logs::LogPosition> placeToBegin(const Values &values);

/// Into --cursor-file, if that is wanted. Error: code::io.
Result<void> notePlace(const Values &values, const logs::LogPosition &position);

} // namespace qd::cli
