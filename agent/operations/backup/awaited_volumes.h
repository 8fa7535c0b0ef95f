// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/jobs.h"

/// Fills the volumes of a cluster that `quarterdeckd restore` has rebuilt.
namespace qd::backup {

/// A StatefulSet may not have created the pod yet; then its predecessor in the backup counts.
QList<QJsonObject> recordedPods(const State &state);

/// A volume of a restored cluster that has no data yet.
struct AwaitedVolume {
    kube::ObjectPtr volume;
    Result<kube::ObjectPtr> destination; ///< or why it has to wait
};
std::vector<AwaitedVolume> awaitedVolumes(const Job &job, const State &state);

/// Restores those that have a destination. Its result is empty.
Task<Backup> restoreAwaitedVolumes(Job job);

} // namespace qd::backup
