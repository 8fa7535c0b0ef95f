// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/engine/destinations.h"
#include "agent/operations/backup/jobs.h"

namespace qd::backup {

Destinations destinationsNow(const Job &job, const QList<QJsonObject> &savedPods);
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
/// Replaces the data of existing claims. All of them change or none, with one outage.
/// If a restore with the ID `restoreId` has succeeded or still runs, it only awaits that one.
Task<Backup> restoreClaims(Job job, QString ns, QStringList claims, QString id, QString restoreId);

} // namespace qd::backup
