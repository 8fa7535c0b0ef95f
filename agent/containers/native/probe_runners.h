// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/probe_plan.h"
#include "shared/async/task.h"

#include <chrono>

namespace qd::nativeruntime {

struct Services;

/// The probe runners in one run of a container: one for each probe that is in flight at a time.
/// They exit with this object, or with the agent.
class ProbeRunners : public std::enable_shared_from_this<ProbeRunners> {
public:
    /// `pid` is the container's first process.
    ProbeRunners(Services &services, Record record, int pid);
    ~ProbeRunners();

    /// Produces nothing if the caller has to use `runc exec`, which then also explains a command
    /// that cannot start. Error: code::deadline. That, or a cancellation, kills the command.
    Task<std::optional<ProbeOutput>> run(QStringList command, std::chrono::milliseconds timeout);

private:
    struct Runner;

    Task<std::unique_ptr<Runner>> take(Credentials user);

    Services &m_services;
    const Record m_record;
    const int m_pid;
    std::vector<std::unique_ptr<Runner>> m_idle;
    qint64 m_retryAtMs = 0; ///< after a runner's failure; monotonic
};

} // namespace qd::nativeruntime
