// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/store_answer.h"

namespace qd::cli {
namespace {

void remove(Invocation &run)
{
    if (const QString conflict = conditionConflict(run.values()); !conflict.isEmpty())
        return run.wrongUsage(conflict);
    session::StoreWrite request = conditionsOf(run.values());
    request.recursive = run.values().has(QStringLiteral("recursive"));
    request.dir = run.values().has(QStringLiteral("dir")) || request.recursive;
    run.then(run.api().storeDelete(request), [&run](const session::StoreAnswer &answer) {
        run.succeed(
            answerJson(answer), QStringLiteral("removed %1").arg(visible(answer.entry.key)));
    });
}

} // namespace

QD_COMMAND(210)
Applet storeRmApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "rm"};
    applet.summary = "Remove a key.";
    applet.arguments = {{"KEY", "key path, e.g. /app/colour"}};
    applet.options =
        QList<Option>{
            {"recursive", {}, "remove a directory and all its contents", QLatin1Char('r')},
            {"dir", {}, "remove an empty directory"}} +
        conditionOptions();
    applet.examples = QStringList{
        "qdctl store rm /app/colour", "qdctl store rm -r /app",
        "qdctl store rm /app/colour --if-value blue"};
    applet.exits =
        QStringList{"1 the key does not exist, the condition was not met, or the request failed"};
    applet.run = remove;
    return applet;
}

} // namespace qd::cli
