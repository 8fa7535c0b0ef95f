// SPDX-License-Identifier: GPL-3.0-or-later
// systemctl's verbs about a node as a whole, or its engine.
#include "console/cli/core/named_node.h"
#include "console/cli/core/unit_progress.h"

namespace qd::cli {
namespace {

using session::NodeUnitsApi;

const QString kDefault = QStringLiteral("default.target");

/// Asks for it; what ends by it could not tell that it has.
void act(Invocation &run, const QString &verb, const QString &unit)
{
    withEngine(run, [&run, verb, unit](const NodeUnitsApi &engine) {
        run.then(
            engine.act(verb, unit, false), [&run](const session::UnitActed &) { run.finish(); });
    });
}

Applet applet(const QString &verb, const QString &summary)
{
    Applet out;
    out.words = QStringList{"systemctl", verb};
    out.summary = summary;
    out.options = {nodeOption()};
    out.examples = QStringList{QStringLiteral("qdctl systemctl %1 --node node-2").arg(verb)};
    out.run = [verb](Invocation &run) { act(run, verb, {}); };
    return out;
}

/// Its own name, not the one of the link that leads to it.
void tellDefault(Invocation &run)
{
    withEngine(run, [&run](const NodeUnitsApi &engine) {
        run.then(engine.status(kDefault), [&run](const session::NodeUnitDetails &details) {
            run.succeed({{QStringLiteral("unit"), details.unit.name}}, visible(details.unit.name));
        });
    });
}

Applet defaultApplet()
{
    Applet out = applet("get-default", "Show the target that a node boots into.");
    out.run = tellDefault;
    return out;
}

Applet cancelApplet()
{
    const QString job = QStringLiteral("JOB");
    Applet out = applet("cancel", "Cancel a job on a node.");
    out.details =
        "Operations that the job has already started continue. Use list-jobs to find job IDs.";
    out.arguments = {{job, "job ID, e.g. 214"}};
    out.examples = QStringList{"qdctl systemctl cancel 214 --node node-2"};
    out.run = [job](Invocation &run) {
        withEngine(run, [&run, job](const NodeUnitsApi &engine) {
            run.then(engine.cancel(run.values().text(job)), [&run] { run.finish(); });
        });
    };
    return out;
}

Applet snapshotApplet()
{
    const QString name = QStringLiteral("NAME");
    Applet out = applet("snapshot", "Save the set of active units on a node as a snapshot.");
    out.details =
        "Use `isolate` to restore the snapshot. systemd removed snapshots in version 228.";
    out.arguments = {{name, "snapshot name, e.g. before.snapshot"}};
    out.examples = QStringList{"qdctl systemctl snapshot before.snapshot --node node-2"};
    out.run = [name](Invocation &run) {
        const QString given = run.values().text(name);
        const QString suffix = QStringLiteral(".snapshot");
        act(run, QStringLiteral("snapshot"), given.endsWith(suffix) ? given : given + suffix);
    };
    return out;
}

} // namespace

QD_COMMAND(520)
QList<Applet> systemctlNodeApplets()
{
    Applet reboot = applet("reboot", "Reboot a node without taking the reboot lock.");
    reboot.details = "Use `locksmith reboot` to coordinate the reboot with other nodes.";
    return {
        applet("daemon-reload", "Reload all unit files on a node."),
        defaultApplet(),
        cancelApplet(),
        snapshotApplet(),
        applet("poweroff", "Stop all units and power off a node."),
        reboot,
        applet("halt", "Stop all units and halt a node without powering it off."),
        applet("suspend", "Suspend a node to memory."),
        applet("hibernate", "Hibernate a node to disk.")};
}

} // namespace qd::cli
