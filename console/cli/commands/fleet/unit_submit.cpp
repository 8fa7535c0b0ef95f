// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/unit_file.h"

namespace qd::cli {
namespace {

/// All of them, or none is submitted.
Result<QList<UnitFile>> readAll(const QStringList &paths)
{
    QList<UnitFile> out;
    for (const QString &path : paths) {
        const auto file = readUnitFile(path);
        if (!file)
            return fail(file.error());
        out.append(*file);
    }
    return out;
}

/// One after the other; the first that is refused ends it.
void submitNext(Invocation &run, QList<UnitFile> files)
{
    if (files.isEmpty()) {
        run.finish();
        return;
    }
    const UnitFile file = files.takeFirst();
    const bool replace = run.values().has(QStringLiteral("replace"));
    findWarnings(run, file, [&run, file, files, replace](const QStringList &warnings) {
        run.settle(
            run.api().unitSubmit(file.name, file.text, replace),
            [&run, files, warnings, name = file.name](const Result<Unit> &unit) {
                if (!unit) {
                    run.fail(unit.error().during(QStringLiteral("%1 was not submitted").arg(name)));
                    return;
                }
                printWarnings(run, warnings);
                if (run.json())
                    run.out().jsonLine(codec::toJson(*unit));
                else
                    run.out().line(QStringLiteral("%1 submitted").arg(unit->name));
                submitNext(run, files);
            });
    });
}

void submit(Invocation &run)
{
    const auto files = readAll(run.values().all(QStringLiteral("FILE")));
    if (files)
        submitNext(run, *files);
    else
        run.fail(files.error());
}

} // namespace

QD_COMMAND(290)
Applet unitSubmitApplet()
{
    Applet applet;
    applet.words = QStringList{"unit", "submit"};
    applet.summary = "Submit unit files to the cluster without starting them.";
    applet.details =
        "Each unit is named after its file. Warnings about a file are printed to standard error.\n"
        "With --json, prints one line of JSON per unit.";
    applet.arguments = {{"FILE", "unit file, e.g. hello.service", Argument::Count::Many}};
    applet.options = {{"replace", {}, "replace an existing unit of the same name"}};
    applet.examples = QStringList{
        "qdctl unit submit hello.service", "qdctl unit submit --replace web@.service db.service"};
    applet.exits = QStringList{"1 a file could not be read, or the cluster rejected a unit"};
    applet.run = submit;
    return applet;
}

} // namespace qd::cli
