// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/volumes/engine/replica_plan.h"

namespace qd::volumes {

/// Carries out planReplicas() on the leader, and gives each pair of copies its shared secret.
class Arbiter {
public:
    explicit Arbiter(const operations::Context &context);

    /// On every voter.
    const operations::Records<ReplicaReport> &reports() const { return m_reports; }

private:
    void decide(operations::Step &step);
    Task<> markUncertain();
    void distributeSecrets(operations::Step &step);
    Task<> write(PlaceWrite change);
    Task<> probe(QString machineId);
    Task<> removePod(kube::ObjectPtr pod);

    operations::Context m_context;
    operations::Records<ReplicaReport> m_reports;
    operations::Records<QByteArray> m_secrets;
    ArbiterMemory m_memory;
    bool m_isRecovered; ///< the records may lack decisions, and are not yet marked so
    std::optional<operations::Controller> m_recovery;
    operations::Controller m_controller;
};

} // namespace qd::volumes
