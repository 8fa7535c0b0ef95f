// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/network/overlay/engine/allocation.h"
#include "agent/network/overlay/registry.h"
#include "shared/base/single_shot_timer.h"

namespace qd::network {

/// Makes the overlay's store writes, one at a time: this node's lease and record, and the removal
/// of those that former members left behind.
class LeaseKeeper : public QObject {
public:
    struct Setup {
        store::StoreClient &store;
        const Registry &registry;
        const control::Membership &membership;
        const Clock &clock;
        QString machineId;
        std::function<void()> due; ///< update() or release() should be called again
    };

    explicit LeaseKeeper(Setup setup);

    /// Starts the next write, if one is needed. Returns the node's subnet if the registry shows
    /// a valid lease. Sets the request's `avoided` and `nowMs`.
    Result<std::optional<Subnet>> update(LeaseRequest request);
    /// The same, towards holding nothing.
    void release();
    /// Why the last write failed, or writes are suspended; empty if all is well.
    const QString &problem() const { return m_problem; }

private:
    bool isBusy() const;
    bool allowsUpdate();
    void start(Task<store::Event> writes);
    store::WriteRequest leaseWrite(const Lease &lease) const;
    Task<store::Event> deleteLease(store::WriteRequest renewal);
    void forget(const QString &nodeId);
    void forgetFormerMember();

    Setup m_setup;
    SystemRandom m_random;
    TaskHandle m_writing;
    std::optional<store::Event> m_lastWrite;
    QList<qint64> m_recentWritesMs;
    QString m_problem;
    SingleShotTimer m_pause{m_setup.due};
    SingleShotTimer m_renewal{m_setup.due};
    QTimer m_memberCheck;
};

} // namespace qd::network
