// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/merged_collection.h"
#include "shared/protocol/model/container.h"

/// Pure rules for finding the container that a request names.
namespace qd::containers {

/// A shorter prefix could be a mistyped name, such as "db".
inline constexpr qsizetype kMinIdPrefix = 4;

/// The one container with this ID, else with this name, else with this prefix of its ID.
/// code::notFound, or code::badInput if there are several.
Result<Container> findContainer(const QList<Container> &containers, const QString &word);

/// The same over the rows of all nodes. An unreachable node may have a container of the same name,
/// so with `mustBeUnique` a match by name then fails with code::nodeUnreachable.
Result<Container> findInCluster(
    const QList<Container> &containers, const QList<control::NodeFailure> &failures,
    const QString &word, bool mustBeUnique);

} // namespace qd::containers
