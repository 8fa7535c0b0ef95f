// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/fleetctl/ssh.h"
#include "console/cli/fleetctl/unit_view.h"

namespace qd::fleetctl {

/// systemctl and journalctl themselves: here if this is the unit's machine, else over SSH.
class MachineView final : public UnitView {
public:
    /// `tell` gets the lines for standard error.
    MachineView(
        Registry &registry, Ssh &ssh, quint16 port, std::function<void(const QString &)> tell)
        : m_registry(registry)
        , m_ssh(ssh)
        , m_port(port)
        , m_tell(std::move(tell))
    {
    }
    int status(const StoredUnit &unit) override;
    int journal(const StoredUnit &unit, const JournalWish &wish) override;

private:
    int runAt(const QString &machineId, const QStringList &words);
    Result<int> runOver(const QString &machineId, const QStringList &words);

    Registry &m_registry;
    Ssh &m_ssh;
    const quint16 m_port;
    const std::function<void(const QString &)> m_tell;
};

} // namespace qd::fleetctl
