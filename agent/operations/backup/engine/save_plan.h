// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

/// Which volumes are saved together, in which order, and within which limits. Pure.
namespace qd::backup {

using VolumeGroup = std::vector<kube::ObjectPtr>;

/// Each volume is in exactly one of these.
struct SavePlan {
    /// Volumes without hooks. Those of a group are on one node, and are connected by pods.
    std::vector<VolumeGroup> groups;
    QMap<QString, VolumeGroup> hooked; ///< by namespace
    VolumeGroup excess;                ///< beyond kMaxVolumes, of the namespaces with the most
};
SavePlan planSaving(const kube::State &state, VolumeGroup volumes);

/// The shortest pause that the group's pods allow.
Result<qint64> pauseLimitMs(const kube::State &state, const VolumeGroup &group);
/// The time that all hooks of a namespace may take in one backup.
Result<qint64> hookShareMs(const kube::State &state, const QString &ns);

} // namespace qd::backup
