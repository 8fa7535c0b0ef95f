// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/store_answer.h"
#include "shared/protocol/model/secret_keys.h"

namespace qd::cli {
namespace {

void print(Invocation &run, const session::StoreAnswer &answer)
{
    if (run.json()) {
        run.out().json(
            {{QStringLiteral("entry"), codec::toJson(answer.entry)},
             {QStringLiteral("index"), answer.index}});
    } else if (answer.entry.dir) {
        run.out().error(QStringLiteral("%1 is a directory; list it with qdctl store ls %1.")
                            .arg(answer.entry.key));
        run.finish(exit_status::failed);
        return;
    } else if (run.out().isTerminal()) {
        run.out().line(shownOnTerminal(answer.entry.value));
    } else {
        run.out().bytes(answer.entry.value + '\n');
    }
    run.finish();
}

void get(Invocation &run)
{
    session::StoreGet request;
    request.key = run.values().text(QStringLiteral("KEY"));
    request.quorum = run.values().has(QStringLiteral("quorum"));
    run.then(run.api().storeRead(request), [&run](const session::StoreAnswer &answer) {
        if (isKubeSecret(answer.entry.key))
            run.out().makePrivate();
        print(run, answer);
    });
}

} // namespace

QD_COMMAND(180)
Applet storeGetApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "get"};
    applet.summary = "Print the value of a key.";
    applet.arguments = {{"KEY", "key path, e.g. /app/colour"}};
    applet.options = {{"quorum", {}, "use a quorum read, which never returns a stale value"}};
    applet.examples =
        QStringList{"qdctl store get /app/colour", "qdctl store get /app/colour --quorum --json"};
    applet.run = get;
    return applet;
}

} // namespace qd::cli
