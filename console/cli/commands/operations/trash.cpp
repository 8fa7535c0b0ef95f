// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/trash.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/live_rows.h"
#include "console/cli/core/workload_output.h"
#include "shared/base/string_utils.h"
#include "shared/base/visible.h"

namespace qd::cli {
namespace {

const session::CallOptions kTrashCallOptions{3'600'000, {}};

void printTrash(Output &out, const QList<TrashEntry> &entries)
{
    if (entries.isEmpty())
        return out.line("The trash is empty");
    Table table({"ID", "KIND", "NAME", "DELETED", "OBJECTS", "DATA", "STATE", "MESSAGE"});
    for (const TrashEntry &entry : entries) {
        const QString data = entry.bytes > 0               ? formatSize(entry.bytes)
                             : entry.directories.isEmpty() ? QString()
                                                           : QStringLiteral("yes");
        table.add(
            {entry.id, entry.kind, entry.name, ageText(entry.deleted),
             QString::number(entry.objectCount), data,
             Cell(entry.state, entry.state == u"ready" ? Tone::Good : Tone::Warning),
             entry.message});
    }
    table.print(out);
}

void listTrash(Invocation &run)
{
    run.then(run.call(api::kTrashList), [&run](const api::Items<TrashEntry> &entries) {
        if (run.json())
            run.out().json(QJsonObject{{"items", jsonArrayOf(entries.items)}});
        else
            printTrash(run.out(), entries.items);
        run.finish();
    });
}

/// Prints what restores are waiting for.
void followTrashRestores(Invocation &run)
{
    auto *const rows = run.keep(std::make_unique<LiveRows<TrashEntry>>(
        session::subscribe(run.client(), api::kTrash), &TrashEntry::id));
    rows->follow(&run, [&run, rows, shown = std::make_shared<QStringList>()] {
        for (const TrashEntry &entry : rows->values()) {
            if (run.isOver() || entry.state != u"restoring" || entry.message.isEmpty() ||
                shown->contains(entry.message))
                continue;
            shown->append(entry.message);
            run.out().note(visible(entry.name + " waits: " + entry.message));
        }
    });
}

void restoreFromTrash(Invocation &run)
{
    const api::TrashRestore request{
        run.values().text("ENTRY"), run.values().has("replace"), run.values().has("partial")};
    if (!run.json())
        followTrashRestores(run);
    run.then(
        run.call(api::kTrashRestore, request, kTrashCallOptions),
        [&run](const api::TrashRestored &done) {
            if (!run.json()) {
                for (const QString &object : done.restored)
                    run.out().line(visible(object) + " restored");
                for (const QString &note : done.notes)
                    run.out().line(visible(note));
            }
            run.succeed(
                api::toMap(done).toJsonObject(),
                "Restored " + visible(done.name) +
                    "\nThis did not wait for any workload to run; see `qdctl app list`.");
        });
}

void emptyTrash(Invocation &run)
{
    const api::TrashEmpty request{run.values().text("ENTRY"), run.values().has("all")};
    if (request.all != request.name.isEmpty())
        return run.fail({code::badInput, "Name one entry, or pass --all"});
    const QString subject = request.all ? "everything in the trash" : visible(request.name);
    const auto report = [&run, subject](const api::Items<TrashEntry> &gone) {
        run.succeed({{"items", jsonArrayOf(gone.items)}}, "Deleted " + subject + " permanently");
    };
    withConsent(run, api::kTrashEmpty.name, api::toMap(request), "Delete it?", [=, &run] {
        run.then(run.call(api::kTrashEmpty, request, kTrashCallOptions), report);
    });
}

} // namespace

QD_COMMAND(665)
QList<Applet> trashApplets()
{
    const QString entry = "its ID, or its name if only one entry has it";
    return {
        {.words = {"trash", "list"},
         .summary = "List the deleted namespaces, applications and volumes.",
         .details = "They stay for 7 days, unless their node runs out of disk space.",
         .examples = {"qdctl trash list"},
         .run = listTrash},
        {.words = {"trash", "restore"},
         .summary = "Bring back what was deleted, with its objects, Secrets and data.",
         .details =
             "It also keeps a deleted claim that a pod still uses. The restore continues if\n"
             "this command is interrupted.",
         .arguments = {{"ENTRY", entry}},
         .options =
             {{"replace", {}, "replace existing claims' data, Secrets and ConfigMaps"},
              {"partial", {}, "start claims empty whose data has left the trash"}},
         .examples =
             {"qdctl trash restore shop", "qdctl trash restore default/data-db-0 --replace"},
         .run = restoreFromTrash},
        {.words = {"trash", "empty"},
         .summary = "Delete one entry of the trash, or all, permanently.",
         .arguments = {{"ENTRY", entry, Argument::Count::Optional}},
         .options = {{"all", {}, "delete all entries"}, consentOption()},
         .examples = {"qdctl trash empty shop", "qdctl trash empty --all"},
         .run = emptyTrash}};
}

} // namespace qd::cli
