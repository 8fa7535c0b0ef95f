// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/registry.h"

#include <functional>

namespace qd::fleetctl {

/// The unit that a word of the command line means: the name of the file without its folder, a
/// service where no type is said (F27).
QString unitNameOf(const QString &argument);

/// Which units of the store give way to a local file that says something else; of the others the
/// user is warned (F50). They go on as they were, with the new text; `Anew`: they are unloaded, for
/// somebody who waits to see them come.
enum class GivesWay { None, NotLaunched, All, Anew };

/// Sees to it that the units are in the store (F42, F47). One that is not there is made from the
/// file that the word names, from its template in the store, or from its template beside the file.
/// Error: the sentence of the original.
Result<void> createMissing(
    Registry &registry, const QStringList &arguments, GivesWay givesWay,
    const std::function<void(const QString &)> &warn);

} // namespace qd::fleetctl
