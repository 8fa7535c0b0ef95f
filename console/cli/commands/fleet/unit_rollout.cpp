// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/task_progress.h"
#include "console/cli/core/unit_file.h"
#include "console/cli/core/unit_progress.h"

#include <algorithm>
#include <climits>

namespace qd::cli {
namespace {

void beginRollout(
    Invocation &run, const QString &name, const session::UnitRollout &how,
    const QStringList &warnings)
{
    run.then(run.api().nodes(), [&run, name, how, warnings](const session::Listing<Node> &nodes) {
        if (run.values().has(QStringLiteral("dry-run"))) {
            printWarnings(run, warnings);
            return showPlan(run, name, nodes.items, how.text);
        }
        const auto asked = run.api().unitRollout(name, how);
        run.then(asked, [&run, warnings, all = nodes.items](const FleetTask &task) {
            printWarnings(run, warnings);
            followTask(run, task, all);
        });
    });
}

void promoteOrRollBack(Invocation &run, const QString &name, bool promote)
{
    run.then(run.api().nodes(), [&run, name, promote](const session::Listing<Node> &nodes) {
        const auto request = promote ? run.api().unitPromote(name) : run.api().unitRollback(name);
        run.then(request, [&run, all = nodes.items](const FleetTask &task) {
            followTask(run, task, all);
        });
    });
}

void rollout(Invocation &run)
{
    const QString name = unitName(run.values().text(QStringLiteral("UNIT")));
    const bool dry = run.values().has(QStringLiteral("dry-run"));
    const bool cancel = run.values().has(QStringLiteral("cancel"));
    for (const QString action : {"promote", "rollback"}) {
        if (!run.values().has(action))
            continue;
        for (const QString other :
             {"promote", "rollback", "cancel", "dry-run", "file", "canary", "at-once", "pause",
              "min-healthy", "no-rollback"}) {
            if (other != action && run.values().has(other))
                return run.wrongUsage(
                    QStringLiteral("--%1 cannot be combined with --%2.").arg(action, other));
        }
        return promoteOrRollBack(run, name, action == u"promote");
    }
    if (dry && cancel)
        return run.wrongUsage(QStringLiteral("--dry-run cannot be combined with --cancel."));
    if (cancel)
        return cancelTask(run, name);
    const auto pause = secondsOf(run, QStringLiteral("pause"));
    const auto minHealthy = pause ? secondsOf(run, QStringLiteral("min-healthy")) : std::nullopt;
    if (!minHealthy)
        return;
    session::UnitRollout how;
    if (run.values().has(QStringLiteral("min-healthy")))
        how.minHealthyS = *minHealthy;
    how.canary =
        int(std::clamp<qint64>(run.values().number(QStringLiteral("canary"), 0), -1, INT_MAX));
    how.pauseS = *pause;
    how.atOnce = int(run.values().number(QStringLiteral("at-once"), 1));
    how.rollback = !run.values().has(QStringLiteral("no-rollback"));
    if (!run.values().has(QStringLiteral("file")))
        return beginRollout(run, name, how, {});
    const auto file = readUnitFile(run.values().text(QStringLiteral("file")));
    if (!file)
        return run.fail(file.error());
    how.text = file->text;
    findWarnings(run, {name, file->text}, [&run, name, how](const QStringList &warnings) {
        beginRollout(run, name, how, warnings);
    });
}

} // namespace

QD_COMMAND(310)
Applet unitRolloutApplet()
{
    Applet out;
    out.words = QStringList{"unit", "rollout"};
    out.summary = "Perform a rolling update of a template or global unit.";
    out.details =
        "Instances keep the version of the template that they were created from. A rollout\n"
        "restarts them in batches with the current version. Each batch starts after the pause,\n"
        "once all updated instances are running. A global unit is updated to --file, machine by\n"
        "machine. If an updated unit fails to run, all units are rolled back. The rollout\n"
        "continues if this command is interrupted.";
    out.arguments = {{"UNIT", "template (e.g. web@.service) or global unit"}};
    out.options = {
        {"file", "FILE", "new unit file for a global unit"},
        {"at-once", "N", "instances or machines to update in parallel (default: 1)", {}, {}, true},
        {"pause", "TIME", "time that each batch must run before the next starts, e.g. 30s"},
        {"min-healthy", "TIME", "lower bound of the pause (default: 5s)"},
        {"canary", "N", "update only N units, then wait for --promote", {}, {}, true},
        {"promote", {}, "continue a rollout whose canaries are healthy"},
        {"rollback", {}, "abort the rollout and restore the previous version"},
        {"no-rollback", {}, "on failure, stop without rolling back the other units"},
        {"dry-run", {}, "only show which instances or copies would be replaced"},
        {"cancel", {}, "cancel the rollout in progress; a global unit is rolled back"}};
    out.examples = QStringList{
        "qdctl unit rollout web@.service --pause 30s", "qdctl unit rollout web@.service --canary 1",
        "qdctl unit rollout web@.service --promote",
        "qdctl unit rollout log.service --file log.service"};
    out.exits = QStringList{"1 an updated unit failed to run, or the rollout was cancelled"};
    out.run = rollout;
    return out;
}

} // namespace qd::cli
