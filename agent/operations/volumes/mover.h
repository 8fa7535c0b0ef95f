// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/leader_loop.h"
#include "agent/operations/core/context.h"
#include "agent/operations/volumes/engine/move_plan.h"

namespace qd::volumes {

/// Carries out planMoves() on the leader.
class Mover : public QObject {
public:
    explicit Mover(const operations::Context &context);

private:
    bool isRelevant(const kube::Change &change) const;
    QMap<QString, Drain> drains() const;
    Task<bool> step();
    void runTransfers(const QList<Transfer> &transfers);
    void report(const PlaceWrite &write) const;

    operations::Context m_context;
    MoveInput m_input;
    bool m_isBusy = false;
    QHash<QString, TaskHandle> m_transfers; ///< by Transfer::key()
    kube::LeaderLoop m_loop;
};

} // namespace qd::volumes
