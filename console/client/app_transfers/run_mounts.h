// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/compose/compose.h"

/// The mounts of `compose run -v`. Pure.
namespace qd::project {

struct RunMount {
    QString source; ///< a volume's name, or an absolute path on this machine
    QString target;
    bool isReadOnly = false;
};

/// SOURCE:TARGET[:OPTIONS]. A relative source starts at `directory`.
Result<RunMount> parseRunMount(const QString &text, const QString &directory);
/// Adds the mount to a workload of the project, in place of one with the same target. Where the
/// cluster has its own copy of a path, it mounts that. Any other path needs `localNode`.
Result<void> addRunMount(
    QJsonObject &workload, const RunMount &mount, const compose::Project &project,
    const QString &localNode);

} // namespace qd::project
