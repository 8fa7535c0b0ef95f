// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/point.h"
#include "shared/protocol/deployment/target.h"

/// Reads what the cluster has stored about an application.
namespace qd::deploy {

inline const QString kClaimKind = QStringLiteral("PersistentVolumeClaim");

/// Newest first. They are Helm's if that is the source, and for the source "deployment" the pod
/// templates of the Deployment with the application's name.
Task<QList<Revision>> readRevisions(Target *cluster, Application application);

/// The Secret with the last revision of an application that was removed without its data.
inline QString keptRecordName(const QString &application)
{
    return "quarterdeck." + application + ".settings";
}
/// Its `record` is empty if there is none.
Task<Revision> readKeptRecord(Target *cluster, Application application);

/// What an application is now.
struct Present {
    QList<Revision> history;     ///< empty unless it is deployed
    QJsonObject kept;            ///< otherwise the Secret of keptRecordName(), if there is one
    definition::Version version; ///< of either; without a source if it is new
};
Task<Present> readPresent(Target *cluster, Application application);

/// A removal that the trash can undo.
struct RemovedData {
    QString id;
    QString revision; ///< the Revision::id() of its last one
    qint64 timeMs = 0;
    QStringList claims; ///< those whose data is in the trash
    QD_FIELDS(id, revision, timeMs, claims)
};

/// The revisions that were pruned or removed. The cluster keeps each for 7 days, and for as long as
/// it keeps data that the revision has written.
struct Past {
    QList<Revision> revisions;
    QList<RemovedData> removals;
    QStringList warnings;
};
/// Empty if the server keeps none.
Task<Past> readPast(Target *cluster, Application application);

/// The response of kDeploymentsPath; empty if the server does not have that path.
Task<QJsonObject> readStatus(Target *cluster, Application application, bool withPast = false);
/// The stored objects of one kind that the application owns in its namespace.
Task<QList<QJsonObject>> ownedObjects(Target *cluster, Application application, QString kind);

} // namespace qd::deploy
