// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/model/application_record.h"
#include "shared/protocol/model/backup.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/volume.h"

/// Each operation stores a record before it takes anything down, and resumes from it. Planned work
/// is read from those records, so it can neither outlast its operation nor be missing. Pure.
namespace qd::health {

struct WorkRecords {
    QList<Node> nodes;
    QList<RebootQueue> reboots = {};
    QList<FleetTask> tasks = {};
    QList<ApplicationRecord> applications = {};
    QList<LocalVolume> volumes = {};
    BackupStatus backups = {};
    QList<api::CheckedNode> checked = {}; ///< for the nodes that have just started
};

/// Those that take down more come first.
QList<PlannedWork>
plannedWorkOf(const WorkRecords &records, const kube::State &state, const QDateTime &now);

/// The work of `before` that has ended, while it settles. For a model that has not seen a
/// reboot or an upgrade run, its node also reports the end.
QList<PlannedWork> settlingWork(
    const QList<PlannedWork> &before, const QList<PlannedWork> &running, const QDateTime &now);

} // namespace qd::health
