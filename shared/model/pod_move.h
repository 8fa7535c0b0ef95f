// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/model/fleet_task.h"

namespace qd {

/// A drain lists a pod as the move of "pod/NAMESPACE/NAME", which cannot be a unit's name. Such a
/// move has no destination: Moving means terminating, and Moved means evicted.
inline const QString kPodMovePrefix = QStringLiteral("pod/");

inline bool isPodMove(const UnitMove &move)
{
    return move.unit.startsWith(kPodMovePrefix);
}

} // namespace qd
