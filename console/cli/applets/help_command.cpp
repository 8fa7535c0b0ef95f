// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/applets.h"
#include "console/cli/help.h"
#include "console/cli/invocation.h"

#include <QDir>
#include <QSaveFile>

namespace qd::cli {
namespace {

void printCommandHelp(Invocation &run)
{
    const QStringList words = run.values().all("COMMAND");
    const CommandLine line = parse(words, applets());
    if (!line.applet && line.group != words)
        return run.wrongUsage(line.complaint.isEmpty() ? "Expected a command" : line.complaint);
    run.out().bytes((line.applet ? helpOf(*line.applet) : helpOfGroup(applets(), words)).toUtf8());
    run.finish();
}

void writeManPages(Invocation &run)
{
    const QDir directory(run.values().text("DIR"));
    const QMap<QString, QString> pages = manPages(applets());
    for (auto it = pages.begin(); it != pages.end(); ++it) {
        QSaveFile file(directory.filePath(it.key()));
        if (!file.open(QIODevice::WriteOnly) || file.write(it->toUtf8()) < 0 || !file.commit())
            return run.fail(
                {code::io,
                 "Cannot write " + file.fileName() + ": " + file.errorString(),
                 {},
                 nullptr});
    }
    run.finish();
}

} // namespace

QList<Applet> helpApplets()
{
    const Applet help{
        .words = {"help"},
        .summary = "Show the help of a command or a group of commands.",
        .arguments = {{"COMMAND", "e.g. unit, or unit start", Argument::Count::Any}},
        .examples = {"qdctl help unit", "qdctl help unit start"},
        .needsCluster = false,
        .json = false,
        .run = printCommandHelp};
    const Applet man{
        .words = {"__man"},
        .summary = "Write the manual pages.",
        .arguments = {{"DIR", "an existing directory"}},
        .examples = {"qdctl __man man1"},
        .hidden = true,
        .needsCluster = false,
        .json = false,
        .run = writeManPages};
    return {help, man};
}

} // namespace qd::cli
