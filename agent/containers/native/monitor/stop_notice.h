// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd::monitor {

/// Status::error of a run that did not end by itself, whatever its exit code.
inline constexpr const char *kStoppedNotice = "The container was stopped";

} // namespace qd::monitor
