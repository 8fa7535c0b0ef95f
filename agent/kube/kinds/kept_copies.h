// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"

namespace qd::kube::kinds {

/// Whether a copy is fenced, or will be when its node responds. It may have the newest data, and
/// the volume's object is its only record, so that stays until a user prunes the copy.
inline bool hasKeptCopies(const State &state, const Object &volume)
{
    return std::ranges::any_of(VolumePlace::of(volume.json).old, [&state](const OldCopy &old) {
        const ObjectPtr node = state.find({Kind::Node, {}, old.copy.node});
        return old.fate == OldCopy::Fate::Fenced ||
               (old.fate == OldCopy::Fate::Outdated && node &&
                stringAt(node->json, "status.nodeInfo.machineID") == old.copy.machineId);
    });
}

} // namespace qd::kube::kinds
