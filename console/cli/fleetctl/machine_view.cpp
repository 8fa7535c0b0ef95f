// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/machine_view.h"

#include "console/cli/fleetctl/remote_run.h"
#include "shared/os/files.h"

namespace qd::fleetctl {

namespace {

constexpr int kNoStatus = 255;

} // namespace

int MachineView::status(const StoredUnit &unit)
{
    return runAt(unit.machineId, {"systemctl", "status", "-l", unit.name});
}

int MachineView::journal(const StoredUnit &unit, const JournalWish &wish)
{
    QStringList words{"journalctl", "--unit",  unit.name,
                      "--no-pager", "--lines", QString::number(wish.lines)};
    if (!wish.output.isEmpty())
        words << QStringLiteral("--output") << wish.output;
    if (wish.follow)
        words << QStringLiteral("--follow");
    if (wish.asRoot)
        words.prepend(QStringLiteral("sudo"));
    return runAt(unit.machineId, words);
}

int MachineView::runAt(const QString &machineId, const QStringList &words)
{
    if (machineId == QString::fromLatin1(readOrEmpty("/etc/machine-id")).trimmed()) {
        const int status = runLocally(words);
        if (status >= 0)
            return status;
        m_tell(QStringLiteral("Error running local command: %1").arg(words.first()));
        return kNoStatus;
    }
    const auto status = runOver(machineId, words);
    if (status)
        return *status;
    m_tell(QStringLiteral("Error running remote command: %1").arg(status.error().text()));
    return kNoStatus;
}

Result<int> MachineView::runOver(const QString &machineId, const QStringList &words)
{
    const auto machines = m_registry.machines();
    if (!machines)
        return fail(machines.error());
    const QString address = machines->value(machineId).address;
    if (address.isEmpty())
        return fail(
            code::notFound, QStringLiteral("machine %1 has no address").arg(machineId.left(8)));
    const auto connection = m_ssh.connect(address, m_port);
    if (!connection)
        return fail(connection.error());
    QStringList quoted;
    for (const QString &word : words)
        quoted.append(shellWord(word));
    return runRemotely(**connection, quoted.join(QLatin1Char(' ')), false, RemoteOutput::Text);
}

} // namespace qd::fleetctl
