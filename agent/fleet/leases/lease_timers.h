// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/unit_leases.h"
#include "agent/fleet/leases/kill_timer.h"
#include "agent/host/systemd/unit_backend.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

#include <map>

namespace qd::fleet {

/// Has the kernel kill what runs of a unit when its lease has run out: also on a machine that was
/// stopped or asleep as a whole, where nobody else could do it before the unit goes on.
class LeaseTimers : public QObject {
    Q_OBJECT
public:
    using Read = std::function<LeaseEnds()>;
    /// `folder`: where the timers have their pipes.
    LeaseTimers(
        QString folder, Read read, UnitBackend &backend, const Clock &clock,
        QObject *parent = nullptr);

    /// The pipe whose readers learn of the end of the unit's lease.
    static QString pipeOf(const QString &folder, const QString &unit);

private:
    void look();
    void aim();

    QString m_folder;
    Read m_read;
    UnitBackend &m_backend;
    const Clock &m_clock;
    QTimer m_timer;
    QTimer m_aimTimer;
    SingleShotTimer m_soon;
    std::map<QString, KillTimer> m_timers; ///< by unit
};

} // namespace qd::fleet
