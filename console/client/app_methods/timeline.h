// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/app_orders/deploy.h"
#include "shared/protocol/api/methods/displaced_data.h"
#include "shared/protocol/model/cluster_event.h"
#include "shared/protocol/planning/history.h"

/// What has happened to an application, and how to go back. Pure.
/// docs/reference/timeline.md has the rules.
namespace qd::applications {

struct WayBack {
    QString what;         ///< "version", "both" or "data"
    QString point;        ///< the point to pass to `revert`: with data, the one that holds it
    QStringList effects;  ///< what changes, what is lost, and where the present data goes
    QString warning = {}; ///< what must not be overlooked
    QD_FIELDS(what, point, effects, warning)
};

struct TimelinePoint {
    QString id;
    QString kind;      ///< "deployment", "crash", "backup", "drill", "displaced" or "removal"
    qint64 timeMs = 0; ///< 0: unknown
    QString title = {};
    QString detail = {};
    bool isFailure = false;
    int revision = 0;         ///< the one that ran, or that wrote the data; 0: unknown
    QStringList volumes = {}; ///< the claims that can be restored from it
    QList<WayBack> ways = {}; ///< the one that keeps the data comes first
    QString revisionId = {};  ///< unlike the number, it differs between installations
    QD_FIELDS(id, kind, timeMs, title, detail, isFailure, revision, volumes, ways, revisionId)
};

struct TimelineFacts {
    QString key;
    QStringList services;
    QStringList claims;
    QStringList downNodes;             ///< those that have the present data
    QList<deploy::Revision> revisions; ///< newest first
    deploy::Past past;
    QList<Backup> backups; ///< as from readBackups()
    QList<api::DisplacedCopy> copies;
    QList<ClusterEvent> events; ///< of the whole cluster
    QStringList unsaved;        ///< a sentence for each place that it writes outside its volumes
};

/// The ID of the point with the data that this revision has upgraded; otherwise empty.
inline QString dataBeforeUpgrade(const deploy::Revision &revision)
{
    const QString deployment = kube::annotationOf(revision.record, deploy::kDeploymentAnnotation);
    return revision.application.note == deploy::kUpgradeNote ? deploy::restoreIdOf(deployment)
                                                             : QString();
}

/// Whether a restore may choose this one of readBackups() although the user has not named it.
bool isDefaultForRestore(const Backup &backup);

/// Newest first. The way "both" pairs a revision only with data that it was running on.
QList<TimelinePoint> buildTimeline(TimelineFacts facts);

} // namespace qd::applications
