// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/pod_logs.h"

namespace qd::applications {

struct LogTail {
    QList<api::PodLogLine> lines; ///< oldest first, without their line ends
    QStringList warnings;
};

/// For a pod that may be gone, so that only its name is known.
QString serviceOfPod(QString pod);
/// The last `query.limit` lines on all nodes, also of pods that are gone; at most a page of each.
Task<LogTail> readLogTail(session::Client *client, api::PodLogQuery query);

} // namespace qd::applications
