// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/api/automation_job.h"

#include <ctime>

namespace qd::cli {

/// Renews the lease of a run. Without a renewal, the kernel kills this process before the lease
/// expires, also if the process is stopped or the machine is suspended.
class RunLease {
public:
    RunLease(session::Client &client, api::AutomationLease lease);
    ~RunLease();
    Q_DISABLE_COPY_MOVE(RunLease)

    /// Renews it once, and retries until that succeeds. False: the run must stop.
    Task<bool> renew();
    /// Renews it at intervals. Ends when the run must stop.
    Task<> keep();

private:
    Result<void> fenceAfter(timespec sent);

    session::Client &m_client;
    api::AutomationLease m_lease;
    std::optional<timer_t> m_fence;
};

} // namespace qd::cli
