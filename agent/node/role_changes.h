// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/worker_access.h"
#include "agent/cluster/config/config.h"
#include "agent/cluster/membership/member_info.h"

namespace qd::fleet {
class Service;
}

namespace qd::node {

/// A voter's part in promoting workers and demoting voters. In both directions the node gets its
/// new credentials first, loses the old ones second, and then restarts its agent in place.
class RoleChanges final : public QObject {
    Q_OBJECT
public:
    /// Registers its methods with `control`. The references must outlive it.
    RoleChanges(
        Config config, const MemberInfo &self, control::ControlService &control,
        access::WorkerAccess &workers, fleet::Service &fleet);

private:
    Task<> promote(QString nodeId);
    Task<> demote(QString nodeId);
    Task<> becomeWorker();
    Task<> callNode(QString nodeId, QString method, QCborMap params);

    Config m_config;
    control::ControlService &m_control;
    access::WorkerAccess &m_workers;
    fleet::Service &m_fleet;
};

} // namespace qd::node
