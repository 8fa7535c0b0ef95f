// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/model/backup.h"

namespace qd::health {

/// Without a schedule, a backup of at most this age shows that they are taken by other means.
inline constexpr qint64 kRecentBackupDays = 7;

/// What puts a working cluster at risk. Pure.
Problems
adviceFor(const ClusterFacts &facts, const kube::State &state, const BackupStatus &backups);

} // namespace qd::health
