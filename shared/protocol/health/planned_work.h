// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/planned_work.h"

/// The rules between operations. Pure.
namespace qd::health {

struct WorkRules {
    const char *name;
    qint64 limitSeconds;  ///< the default deadline
    qint64 settleSeconds; ///< after its end, for what it took down to start again
    qint64 waitSeconds;   ///< for other operations; then it goes ahead
};
const WorkRules &rulesOf(PlannedWork::Kind kind);

/// Whether `second` waits for `first`, if they share a node, a volume or an application.
bool waitsFor(PlannedWork::Kind second, PlannedWork::Kind first);
/// "Waiting for the backup on node-1"; empty if `next` can begin. It never waits for itself, nor
/// for work that has passed its deadline.
QString
obstacleTo(const PlannedWork &next, const QList<PlannedWork> &running, const QDateTime &now);
/// The same if the running operations cannot be listed: unknown is not idle.
QString obstacleOf(const Error &error);

/// "reboot of node-2"
QString titleOf(const PlannedWork &work);

} // namespace qd::health
