// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/volumes/engine/move_plan.h"

namespace qd::volumes {

/// Carries out planMoves() on the leader.
class Mover : public QObject {
public:
    explicit Mover(const operations::Context &context);

private:
    QMap<QString, Drain> drains() const;
    void decide(operations::Step &step);
    Task<> copy(Transfer transfer);
    Task<> check(QString machineId);
    Task<> carryOut(MovePlan plan);
    void report(const PlaceWrite &write) const;

    operations::Context m_context;
    MoveInput m_input;
    bool m_isBusy = false;
    operations::Controller m_controller;
};

} // namespace qd::volumes
