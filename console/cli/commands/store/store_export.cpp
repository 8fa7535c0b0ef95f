// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/store/exported_secrets.h"
#include "console/cli/core/invocation.h"
#include "console/client/api/store_file.h"
#include "shared/os/replace_file.h"

namespace qd::cli {
namespace {

const QString kOut = QStringLiteral("out");

void write(Invocation &run, const session::StoreFile &exported)
{
    const QByteArray text = session::toText(exported);
    const QString path = run.values().text(kOut);
    printOmittedSecrets(run, exported.omittedSecrets);
    if (path.isEmpty()) {
        if (exported.hasSecrets)
            run.out().makePrivate();
        run.out().bytes(text);
        run.finish();
        return;
    }
    // Any key may hold a password.
    if (const auto saved = replaceFile(path, text, 0600); !saved) {
        run.fail(saved.error());
        return;
    }
    run.out().line(QStringLiteral("Exported %1 entries from %2 to %3")
                       .arg(exported.entries.size())
                       .arg(visible(exported.key), path));
    run.finish();
}

void exportKeys(Invocation &run)
{
    session::StoreGet request;
    request.key = run.values().has(QStringLiteral("KEY")) ? run.values().text(QStringLiteral("KEY"))
                                                          : QStringLiteral("/");
    request.recursive = true;
    request.quorum = true;
    run.showProgress({QStringLiteral("Exporting ") + request.key});
    run.then(run.api().storeRead(request), [&run](const session::StoreAnswer &answer) {
        write(run, session::storeFileOf(answer, run.values().has(kIncludeSecrets)));
    });
}

} // namespace

QD_COMMAND(240)
Applet storeExportApplet()
{
    Applet applet;
    applet.words = QStringList{"store", "export"};
    applet.summary = "Export a subtree as JSON for `store import`.";
    applet.details =
        "Secrets are named and omitted, unless KEY is at or below /registry/secrets. Hidden keys\n"
        "(names that begin with _) are not exported. For the v3 keyspace, use `qdctl kv export`.";
    applet.arguments = {
        {"KEY", "root of the subtree (default: /)", Argument::Count::Optional, true}};
    applet.options = {
        {kOut, "FILE", "write to FILE, which only you can read", QLatin1Char('o')},
        includeSecretsOption()};
    applet.examples = QStringList{"qdctl store export /app", "qdctl store export -o all.json"};
    applet.json = false;
    applet.run = exportKeys;
    return applet;
}

} // namespace qd::cli
