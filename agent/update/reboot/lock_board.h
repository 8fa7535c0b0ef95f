// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/store/client/key_mirror.h"
#include "agent/update/lock/reboot_lock.h"
#include "agent/update/reboot/engine/admission.h"
#include "shared/async/task.h"
#include "shared/base/single_shot_timer.h"

namespace qd::fleet {
class Service;
}

namespace qd::update {

/// The reboot locks and tickets of the cluster. It serves them as `rebootQueues`, and on the leader
/// it frees those of removed members.
class LockBoard : public QObject {
    Q_OBJECT
public:
    LockBoard(
        const control::FeatureContext &context, RebootLock &lock, fleet::Service &fleet,
        const control::Membership &membership);

    /// As this node last saw them. No voter counts as unhealthy.
    RebootFacts facts() const { return withMembers(m_mirrored); }
    /// The same by quorum reads. Fails if the store has no quorum.
    Task<RebootFacts> read();
    /// Adds the voters that do not respond, have no leader, lag or have an alarm.
    Task<RebootFacts> probeVoters(RebootFacts facts);

    /// The index of the write.
    Task<quint64> writeTicket(QString machine, Ticket ticket);
    /// These two also succeed if there is nothing to do.
    Task<> deleteTicket(QString machine);
    Task<> releaseSlot(QString group, QString machine);

Q_SIGNALS:
    /// After each single change of a lock or a ticket.
    void changed();

private:
    store::KeyMirror::Handlers mirrorHandlers();
    RebootFacts withMembers(RebootFacts facts) const;
    void refresh();
    Task<> evict(QString machine);

    store::StoreClient &m_store;
    control::NodeLinks &m_links;
    control::EventSink &m_events;
    RebootLock &m_lock;
    fleet::Service &m_fleet;
    const control::Membership &m_membership;
    QString m_self;
    RebootFacts m_mirrored;
    quint64 m_raftIndex = 0;               ///< of the last quorum read
    QMap<QString, QString> m_knownMembers; ///< holders and waiters that were members, with names
    rpc::Collection<RebootQueue> m_queues{&RebootQueue::key};
    store::KeyMirror m_locks;
    store::KeyMirror m_tickets;
    SingleShotTimer m_refresh{[this] { refresh(); }};
    TaskHandle m_eviction;
};

} // namespace qd::update
