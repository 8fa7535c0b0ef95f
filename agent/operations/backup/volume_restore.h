// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/jobs.h"

namespace qd::backup {

/// The Node that `node` names, or if that is empty, the choice of Destinations.
Result<kube::ObjectPtr> destinationOf(
    const Job &job, const kube::Object &volume, const QList<QJsonObject> &savedPods,
    const QString &node);
/// Installs the saved data on a Node, as a new copy of the volume `name`.
Task<kube::kinds::VolumeCopy>
fetchCopy(Job job, OpenTarget *open, SavedVolume saved, QString name, kube::ObjectPtr node);
/// Records the event, and gives the job's result. `what` follows the word "Restored".
Result<Backup> finishRestore(
    const Job &job, const Manifest &manifest, const QString &subject, const QString &what,
    const Result<void> &restored);

/// The claim may have been deleted.
Task<Backup> restoreVolume(Job job, api::BackupRestore request);
/// Replaces the data of existing claims. None changes before all have been downloaded.
Task<Backup> restoreClaims(Job job, QString ns, QStringList claims, QString id);

/// A volume of a restored cluster that has no data yet.
struct AwaitedVolume {
    kube::ObjectPtr volume;
    Result<kube::ObjectPtr> destination; ///< or why it has to wait
};
std::vector<AwaitedVolume> awaitedVolumes(const Job &job, const State &state);

/// Restores those that have a destination. Its result is empty.
Task<Backup> restoreAwaitedVolumes(Job job);

} // namespace qd::backup
