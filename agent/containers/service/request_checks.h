// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/containers.h"

/// Pure validation of container requests. Every error is code::badInput.
namespace qd::containers {

inline constexpr qsizetype kMaxListEntries = 1024;
/// Linux's limit for one argument or environment variable, without the final NUL.
inline constexpr qsizetype kMaxArgumentBytes = 128 * 1024 - 1;
inline constexpr int kMaxStopSeconds = 540; ///< below the longest deadline of a call
inline constexpr int kMaxTerminalSize = 10'000;

/// The request with the defaults of `runtime`, `network`, `restart` and `pull` filled in.
Result<api::ContainerRun> checkedRun(api::ContainerRun request);
Result<void> checkAction(const api::ContainerAction &action);
Result<void> checkExec(const api::ContainerExec &request);
Result<void> checkTerminalSize(int columns, int rows);
/// "nginx-SUFFIX" for the image "example.org/web/nginx:1.25".
QString generatedName(const QString &image, const QString &suffix);

} // namespace qd::containers
