// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/monitor/protocol.h"
#include "agent/host/systemd/client.h"
#include "shared/async/task.h"

namespace qd::nativeruntime {

struct TransientService {
    QString unit;
    QString description;
    QString slice;
    QStringList command; ///< passed as it is: specifiers and variables are not expanded
    int cpuWeight = 0;   ///< 0: the default
    int stopSeconds = monitor::kDefaultStopSeconds;
    int stopLevel = 0;          ///< see shared/base/shutdown.h
    QStringList logFields = {}; ///< NAME=VALUE
};

/// Starts and stops the containers' units. It connects to the unit engine on first use.
class ContainerUnits {
public:
    /// `engineSocket` is empty for the system bus.
    explicit ContainerUnits(const QString &engineSocket);

    /// Ends once the command has been executed.
    Task<> start(TransientService service);
    /// A slice that exists keeps its weight.
    Task<> startSlice(QString slice, int cpuWeight);
    Task<> setCpuWeight(QString unit, int cpuWeight);
    /// Ends once the unit has no processes. An unknown unit is no error.
    Task<> stop(QString unit);

private:
    Task<> runJob(QString method, QVariantList arguments);
    Task<> tryJob(QString method, QVariantList arguments);

    systemd::Client m_client;
};

} // namespace qd::nativeruntime
