// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/upgrade/finding.h"
#include "shared/protocol/upgrade/history.h"

/// What the rules of this release mean for the applications of a cluster that lacked them. Pure.
namespace qd::upgrade {

/// `objects` has the cluster's Deployments, StatefulSets, DaemonSets, Jobs, Services, Ingresses and
/// the Secrets that hold applications' revisions, each with its "kind".
Findings checkApplications(const History &history, const QList<QJsonObject> &objects);

/// Writes the old choice into the object's own settings (metadata only, so no pod restarts).
/// Idempotent. Runs on each existing object in the migration, and on each older object that a
/// restore or the trash brings back.
void migrateApplicationObject(const History &history, QJsonObject &object);

} // namespace qd::upgrade
