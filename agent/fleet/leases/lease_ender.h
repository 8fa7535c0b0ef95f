// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/unit_leases.h"
#include "agent/host/systemd/unit_backend.h"
#include "shared/base/clock.h"

#include <QSet>
#include <QTimer>

namespace qd::fleet {

/// Ends the units whose leases have run out, and keeps them from running until there is another
/// one: first as their files say, then by SIGKILL.
class LeaseEnder : public QObject {
    Q_OBJECT
public:
    using Read = std::function<LeaseEnds()>;
    LeaseEnder(Read read, UnitBackend &backend, const Clock &clock, QObject *parent = nullptr);

private:
    void look();
    void end(const QString &unit, bool isKilled);

    Read m_read;
    UnitBackend &m_backend;
    const Clock &m_clock;
    QTimer m_timer;
    QSet<QString> m_stopped; ///< that were asked to end, and have not yet
    bool m_asking = false;
};

} // namespace qd::fleet
