// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

namespace qd::deploy {

/// Whether the workload's pods get the claim with this name, even if none of them exists now.
bool usesClaim(const QJsonObject &workload, const QString &claim);

/// An upgrade's point of the timeline covers only the database's directories, and so does the point
/// that going there leaves. This annotation of the data's revision, followed by the point's ID,
/// lists them in JSON. Any other point covers its whole volumes.
inline constexpr QLatin1String kDirectoriesPrefix("app.quarterdeck/directories.");
/// Likewise, it marks a point as the data that a load has replaced.
inline constexpr QLatin1String kLoadedPrefix("app.quarterdeck/loaded.");
/// What an upgrade between these paths in the claim covers. Empty if that is the whole volume,
/// because the volume holds nothing else.
QStringList
upgradedDirectories(const QList<QJsonObject> &objects, const QString &claim, QStringList paths);
/// From the Secrets of an application's revisions. Empty if the point covers its whole volumes.
QStringList directoriesOfPoint(const QList<QJsonObject> &revisions, const QString &id);
/// The directories as the user has named them, such as "./db".
QString directoriesText(const QStringList &directories);

/// Fails if scaling the workload to zero deletes its claims.
Result<void> checkStoppable(const QJsonObject &workload);
/// Sets the claims to back up or restore. Fails if a restore could not stop all of their users.
Task<> findClaims(Target *target, Order order, Execution *run);

} // namespace qd::deploy
