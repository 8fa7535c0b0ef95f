// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/backup_drill.h"

#include "console/cli/core/update_output.h"

namespace qd::cli {
namespace {

api::DrillChange drillChangeOf(const Invocation &run)
{
    api::DrillChange change{run.values().text("APPLICATION"), {}, {}, optionalText(run, "node")};
    if (run.values().has("timeout"))
        change.timeoutSeconds = int(std::min<qint64>(run.values().number("timeout", 0), INT_MAX));
    return change;
}

void runDrill(Invocation &run)
{
    auto stream = session::openStream(run.client(), api::kBackupRunDrill, drillChangeOf(run));
    followLines(run, std::move(stream), [&run](const QJsonObject &line) {
        const QJsonObject drill = line[u"drill"].toObject();
        const QString message = visible(line[u"message"].toString());
        for (const QJsonValue &note : run.json() ? QJsonArray() : drill[u"notes"].toArray())
            run.out().line(visible(note.toString()));
        if (!drill.isEmpty())
            run.succeed(drill, message);
        else if (!run.json())
            run.out().note(message);
    });
    run.onInterrupt([&run] {
        run.out().note("The cluster continues; see `qdctl backup drill list`.");
        run.finish(exit_status::interrupted);
    });
}

void scheduleDrill(Invocation &run)
{
    api::DrillChange change = drillChangeOf(run);
    change.schedule = run.values().text("WHEN") == u"off" ? QString("") : run.values().text("WHEN");
    callAndPrint(
        run, api::kBackupScheduleDrill, change, [](Invocation &to, const BackupDrill &row) {
            const QString when = row.nextRun.toUTC().toString(Qt::ISODate);
            to.out().line(visible(
                "The drill of " + row.name +
                (when.isEmpty() ? " has no schedule" : " runs at " + when)));
        });
}

void printDrills(Invocation &run, const api::Items<BackupDrill> &drills)
{
    Table table({"APPLICATION", "STATE", "SCHEDULE", "NEXT", "DETAILS"});
    for (const BackupDrill &drill : drills.items) {
        const Tone tone = QMap<QString, Tone>{{"passed", Tone::Good}, {"failed", Tone::Bad}}.value(
            drill.state, Tone::Plain);
        table.add(
            {drill.name, Cell(drill.state, tone), drill.schedule,
             drill.nextRun.toUTC().toString(Qt::ISODate), visible(drill.message)});
    }
    table.print(run.out());
}

} // namespace

QD_COMMAND(722)
QList<Applet> backupDrillApplets()
{
    const Argument application{"APPLICATION", "NAMESPACE/NAME, or a whole namespace or project"};
    Applet run = makeApplet(
        "backup drill run", "Check that an application starts from its newest backup.",
        {application}, "shop", runDrill);
    Applet schedule = makeApplet(
        "backup drill schedule", api::kBackupScheduleDrill.help,
        {application, {"WHEN", "as systemd's OnCalendar=, in UTC unless it names a zone; or off"}},
        "shop weekly", scheduleDrill);
    run.details = schedule.details =
        "A drill starts a copy that has no network, waits until it is healthy, and removes it.\n"
        "Later runs keep the options.";
    run.options = schedule.options = {
        numberOption("timeout", "SECONDS", "for the copy to become healthy (default: 600)"),
        singleOption("node", "NODE", "where the copy runs (default: a node with capacity)")};
    return {
        run, schedule,
        makeApplet(
            "backup drill list", api::kBackupListDrills.help, {}, {},
            [](Invocation &each) { callAndPrint(each, api::kBackupListDrills, {}, printDrills); }),
        makeApplet(
            "backup drill remove", api::kBackupRemoveDrill.help, {application}, "shop",
            [](Invocation &each) {
                callAndPrint(
                    each, api::kBackupRemoveDrill, {each.values().text("APPLICATION")},
                    printText("Removed"));
            })};
}

} // namespace qd::cli
