// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/cluster_models.h"

#include "shared/protocol/model/fleet_task.h"

/// What the fleet's tasks are called in every view.
namespace qd::models {

/// "Drain of node-2", "Rollout of web@.service", "Rebalance"
QString titleOf(const FleetTask &task, const NodesModel &nodes);
/// "running", "done", "taken back"
QString stageOf(const FleetTask &task);
Tone::Value toneOf(const FleetTask &task);
/// What cancelling it comes to; empty: there is nothing to cancel.
QString cancelledText(const FleetTask &task);
/// The versions of a rollout's units, the new one first: hash, count, isNew.
QVariantList versionsOf(const FleetTask &task);
/// How many of its units are where they are to be, or have what they are to get.
int doneOf(const FleetTask &task);
/// Its units, or the nodes of a global one; those that need a look first, of very many the first:
/// name, says, note, tone.
QVariantList movesOf(const FleetTask &task, const NodesModel &nodes);

} // namespace qd::models
