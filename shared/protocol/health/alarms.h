// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/raft_status.h"

namespace qd::health {

/// What is wrong with the cluster's members, each once, oldest first: whoever knows of it.
QList<Alarm> alarmsOf(const QList<RaftStatus> &all);

/// "db-2: its disk is nearly full".
QString alarmText(const Alarm &alarm);

} // namespace qd::health
