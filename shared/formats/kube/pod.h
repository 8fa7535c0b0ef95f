// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// Facts derived from a pod's JSON.
namespace qd::kube {

struct Resources {
    qint64 cpuMillicores = 0;
    qint64 memoryBytes = 0;
};

bool isPodReady(const QJsonObject &pod);
/// The phase is Succeeded or Failed.
bool isPodTerminal(const QJsonObject &pod);
/// The effective requests: the containers' sum, or the largest init container's if that is more.
Resources podRequests(const QJsonObject &pod);

/// The columns of `kubectl get pods`.
struct PodSummary {
    QString status; ///< "Running", "Init:0/1", "CrashLoopBackOff", "Terminating", ...
    int readyContainers = 0;
    int containers = 0;
    qint64 restarts = 0;
    std::optional<qint64> lastRestartMs;
};
PodSummary summarizePod(const QJsonObject &pod);

} // namespace qd::kube
