// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The names of the log files that collectors expect. Paths are relative to kNodeLogDirectory.
namespace qd::kube::kubelet {

inline const QString kNodeLogDirectory = QStringLiteral("/var/log");

/// Whether the pod mounts that directory, or the pods' logs in it.
bool collectsLogs(const QJsonObject &pod);

struct LogPaths {
    QString file; ///< pods/NAMESPACE_POD_UID/CONTAINER/ATTEMPT.log
    QString link; ///< containers/POD_NAMESPACE_CONTAINER-ID.log
};
LogPaths
logPathsOf(const QJsonObject &pod, const QString &container, int attempt, const QString &runId);
/// Whether logPathsOf() gives such paths. Another kubelet may share the directories.
bool isOwnLog(const LogPaths &paths);

} // namespace qd::kube::kubelet
