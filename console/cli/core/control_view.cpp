// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/control_view.h"

#include "console/cli/core/applets.h"
#include "console/cli/core/invocation.h"
#include "console/cli/core/node_unit_text.h"
#include "console/cli/fleetctl/wait.h"
#include "console/client/logs/journal_lists.h"
#include "console/client/logs/log_text.h"

#include <algorithm>

namespace qd::cli {

namespace {

constexpr int kNotRunning = 3; // as systemctl has it

} // namespace

int ControlView::status(const fleetctl::StoredUnit &unit)
{
    const session::NodeUnitsApi engine(*m_client, unit.machineId);
    const auto details = fleetctl::await(engine.status(unit.name));
    if (!details) {
        m_out.note(QStringLiteral("Error retrieving status of unit %1: %2")
                       .arg(unit.name, explain(details.error())));
        return exit_status::failed;
    }
    printStatus(m_out, *details);
    const QString &state = details->unit.activeState;
    const bool isUp = state == QLatin1String("active") || state == QLatin1String("reloading");
    return isUp ? exit_status::done : kNotRunning;
}

/// The line with which journalctl began in fleet's time.
void ControlView::printBounds(const QString &machineId, bool follow)
{
    const auto answers = fleetctl::await(logs::journalBoots(*m_client, {machineId}));
    if (!answers || answers->isEmpty() || !answers->first().second)
        return;
    const QList<JournalBoot> &boots = *answers->first().second;
    if (boots.isEmpty())
        return;
    const auto [first, last] =
        std::minmax_element(boots.begin(), boots.end(), [](const auto &one, const auto &other) {
            return one.firstUs < other.firstUs;
        });
    const QByteArray end =
        follow ? QByteArray() : ", end at " + logs::fullTime(last->lastUs, false, false);
    m_out.bytes(
        "-- Logs begin at " + logs::fullTime(first->firstUs, false, false) + end + ". --\n");
}

int ControlView::journal(const fleetctl::StoredUnit &unit, const fleetctl::JournalWish &wish)
{
    QStringList words{"journal",
                      "--node",
                      unit.machineId,
                      "--unit",
                      unit.name,
                      "--lines",
                      QString::number(wish.lines)};
    if (wish.follow)
        words.append(QStringLiteral("--follow"));
    if (!wish.output.isEmpty())
        words << QStringLiteral("--output") << wish.output;
    const CommandLine line = parse(words, applets());
    if (line.kind != CommandLine::Kind::Run) {
        m_out.note(line.complaint);
        return exit_status::usage;
    }
    const auto form = logs::logFormOf(wish.output);
    if (!form || *form < logs::LogForm::Export) // the others are for programs
        printBounds(unit.machineId, wish.follow);
    Invocation run(line, m_out, m_client.get());
    const QFuture<int> status = QtFuture::connect(&run, &Invocation::finished);
    line.applet->run(run);
    return fleetctl::await(status);
}

} // namespace qd::cli
