// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

namespace qd {

/// The prefix of the environment variables that hold the secret words of a container's commands.
/// Listings omit the arguments of a container or process that has one, because viewers read them.
inline constexpr const char *kHiddenWordPrefix = "QUARTERDECK_WORD_";

} // namespace qd
