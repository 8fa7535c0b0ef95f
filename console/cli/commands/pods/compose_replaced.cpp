// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/pods/compose_command.h"
#include "console/cli/core/table.h"
#include "console/cli/core/workload_output.h"
#include "console/client/app_transfers/replaced_files.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QDir>

namespace qd::cli {
namespace {

Task<> composeReplaced(Invocation *run, compose::Project project)
{
    const Values &values = run->values();
    const QString upload = values.text("UPLOAD");
    const int actions = int(values.has("to")) + int(values.has("delete"));
    QD_CO_TRY(require(
        actions <= (upload.isEmpty() ? 0 : 1), "Expected an UPLOAD, and either --to or --delete"));
    const kubeclient::Client client(kubeclient::sessionTransport(run->client()));
    if (values.has("delete"))
        co_return co_await project::deleteReplaced(client, project.ns, upload);
    if (values.has("to"))
        co_return co_await project::fetchReplaced(
            client, project.ns, upload, QDir::cleanPath(values.text("to")));

    QD_CO_TRY_ASSIGN(files, co_await project::listReplaced(client, project.ns));
    Table table({"UPLOAD", "KEPT UNTIL", "SIZE", "FILE"});
    for (const project::ReplacedFile &file : *files) {
        if (upload.isEmpty() || upload == file.upload)
            table.add(
                {file.upload, file.keptUntil.toLocalTime().toString("yyyy-MM-dd HH:mm"),
                 formatSize(file.size), file.path});
    }
    table.print(run->out());
    co_return {};
}

} // namespace

QD_COMMAND(655)
Applet composeReplacedApplet()
{
    Applet applet = composeApplet(
        "replaced", composeReplaced, "List or fetch the files that uploads replaced or deleted.",
        {singleOption("to", "DIRECTORY", "write the files of UPLOAD to this new directory"),
         {"delete", {}, "delete the files of UPLOAD now, to free their space"}});
    applet.arguments = {{"UPLOAD", "an ID from the list", Argument::Count::Optional}};
    applet.examples = QStringList{
        "qdctl compose replaced", "qdctl compose replaced 20261218-193000-5f2c --to old"};
    return applet;
}

} // namespace qd::cli
