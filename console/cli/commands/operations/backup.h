// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// Prints the lines of api::BackupProgress. Succeeds only after the last one, so an interrupted job
/// never looks done.
void followBackupJob(
    Invocation &run, std::unique_ptr<session::ByteStream> stream,
    std::function<bool(const Error &)> mended = {});

} // namespace qd::cli
