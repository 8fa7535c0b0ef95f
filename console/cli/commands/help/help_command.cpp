// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/applets.h"
#include "console/cli/core/help.h"
#include "console/cli/core/invocation.h"
#include "shared/os/replace_file.h"

#include <QDir>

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
        if (const auto saved = replaceFile(directory.filePath(it.key()), it->toUtf8()); !saved)
            return run.fail(saved.error());
    }
    run.finish();
}

} // namespace

QD_COMMAND(720)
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
