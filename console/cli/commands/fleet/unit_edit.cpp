// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/editor.h"
#include "console/cli/core/unit_file.h"
#include "console/cli/core/unit_progress.h"

namespace qd::cli {
namespace {

void submitEditedUnit(Invocation &run, Editor *editor, const UnitFile &file, const QString &hash)
{
    findWarnings(run, file, [&run, editor, file, hash](const QStringList &warnings) {
        run.settle(
            run.api().unitSubmit(file.name, file.text, true, hash),
            [&run, editor, warnings](const Result<Unit> &unit) {
                if (!unit) {
                    editor->keepFile();
                    return run.fail(unit.error());
                }
                printWarnings(run, warnings);
                run.succeed(codec::toJson(*unit), unit->name + " edited");
            });
    });
}

void editClusterUnit(Invocation &run)
{
    const QString name = unitName(run.values().text("UNIT"));
    run.then(run.api().unitCat(name), [&run, name](const session::UnitSource &source) {
        Editor *const editor = run.keep(std::make_unique<Editor>(run));
        editor->open(
            name.section(u'/', -1), source.text, [&run, editor, name, source](const QString &text) {
                if (text != source.text && !text.trimmed().isEmpty())
                    return submitEditedUnit(run, editor, {name, text}, source.hash);
                run.out().note("Edit cancelled: the file is unchanged or empty.");
                run.finish();
            });
    });
}

} // namespace

QD_COMMAND(300)
Applet unitEditApplet()
{
    return {
        .words = {"unit", "edit"},
        .summary = "Edit a unit file and submit the result.",
        .details = "Opens $SYSTEMD_EDITOR, $EDITOR or $VISUAL, and restarts a launched unit with "
                   "the result.\n"
                   "The change is rejected if the unit file has changed in the meantime. After a "
                   "rejection,\n"
                   "your version is kept in a temporary file.",
        .arguments = {{"UNIT", "unit name, e.g. hello.service"}},
        .examples = {"qdctl unit edit hello.service"},
        .run = editClusterUnit};
}

} // namespace qd::cli
