// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/addresses/engine/lease.h"
#include "agent/operations/addresses/engine/table.h"
#include "agent/operations/addresses/interfaces.h"
#include "agent/operations/core/context.h"
#include "shared/base/single_shot_timer.h"

#include <QThreadPool>

namespace qd::addresses {

Task<> connectLocally(quint16 port);
/// From the start of its drain until it is uncordoned, a node is an address's last resort.
bool isVacating(const operations::Context &context, const QString &machineId);

/// Competes for the addresses of which this node is a candidate, and holds those that it wins.
class Holder : public QObject {
public:
    using LocalVote = std::function<Result<api::AddressLeaseReply>(const api::AddressLease &)>;

    using LocalReserve = std::function<Task<>(const api::AddressReservation &)>;

    /// `context` and `table` must outlive it.
    Holder(
        const operations::Context &context, const Table &table, LocalVote voteHere,
        LocalReserve reserveHere);
    /// Removes its addresses, unless they are kept for the next run of the agent.
    ~Holder() override;

    void noteTableChange();
    const QSet<QString> &held() const { return m_held; }
    /// Lets its addresses last for some seconds without votes. If it fails, they need them as
    /// before.
    Task<> keep();
    /// The same, and they then outlast this agent.
    Task<> keepForSuccessor();

private:
    struct Keeping {
        QStringList addresses;
        qint64 requestedMs = 0;
        bool isReserved = false;
        bool isInKernel = false;
    };

    QList<Allocation> candidacies() const;
    QString obstacleTo(const Allocation &allocation) const;
    operations::Controller::Spec specFor(const QString &name, Task<> (Holder::*action)());
    void checkSites();
    Task<> probePorts();
    Task<> sync();
    void reportHeld();
    void requestVotes();
    void
    noteReply(const QString &voter, qint64 sequence, const Result<api::AddressLeaseReply> &reply);
    void scheduleRequest();
    qint64 nowMs() const { return m_context.agent.clock.monotonicMs(); }

    const operations::Context &m_context;
    const Table &m_table;
    LocalVote m_voteHere;
    LocalReserve m_reserveHere;
    Claimant m_claimant{SystemRandom().next()};
    Obstacles m_obstacles;
    QSet<int> m_openPorts;
    QMap<QString, QString> m_siteObstacles; ///< by pool
    QSet<QString> m_held;
    bool m_isActive = false;
    bool m_isStopping = false;
    std::optional<Keeping> m_keeping;
    bool m_isKeptForSuccessor = false;
    std::shared_ptr<void> m_stopDelay;
    SingleShotTimer m_requestTimer{[this] { requestVotes(); }};
    Interfaces m_interfaces; ///< used only on the worker thread
    QThreadPool m_worker;
    operations::Controller m_ports{m_context.runtime, specFor("ports", &Holder::probePorts)};
    operations::Controller m_kernel{m_context.runtime, specFor("interfaces", &Holder::sync)};
};

} // namespace qd::addresses
