// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/leases/lease_guard.h"

namespace qd::fleet {

/// The guard of leases as a process of its own, `quarterdeckd guard` (LeaseEnder): it reads a file
/// that the agent writes, so that it needs no agent. It is started when there is a lease to guard.
class GuardProcess final : public LeaseGuard {
public:
    struct Setup {
        QString folder;  ///< that does not outlive a restart of the machine
        QString program; ///< quarterdeckd
        QString engine;  ///< whom it tells to end units: Systemd1Backend::Setup::socket
    };
    explicit GuardProcess(Setup setup);

    LeaseEnds ends() const override;
    bool arm(const LeaseEnds &ends) override;
    QString check() const override;

    static QString fileIn(const QString &folder) { return folder + QStringLiteral("/leases.json"); }
    /// Takes the place of the only guard; false: there is one. It is held until the process ends.
    static bool takePlace(const QString &folder);

private:
    bool isWatched() const;

    Setup m_setup;
};

} // namespace qd::fleet
