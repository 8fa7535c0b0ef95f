// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"

/// Makes the output of `compose config` a valid input, as Docker's is. Pure.
namespace qd::compose {

/// In a bind mount: its absolute source was a relative one, and is no path on a node.
inline constexpr const char *kRelativeKey = "x-quarterdeck-relative";

/// The project as one Compose file, which needs no variables and works in any directory.
QJsonObject mergedFileOf(const Project &project);
/// Appends that file to the YAML of the objects, in a comment that kubectl ignores.
QString withMergedFile(const QString &objects, const Project &project);
/// The file in that comment, or `text` if it has none. Fails if the objects were edited.
Result<QString> composeTextIn(const QString &text);

} // namespace qd::compose
