// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/applets.h"
#include "console/cli/invocation.h"

namespace qd::cli {
namespace {

void issue(Invocation &run)
{
    const QString kind = run.values().text(QStringLiteral("kind"));
    QString role = run.values().text(QStringLiteral("role"));
    if (kind.isEmpty()) {
        run.wrongUsage(QStringLiteral("--kind is required: node or console."));
        return;
    }
    if (kind == QLatin1String("node") && !role.isEmpty()) {
        run.wrongUsage(QStringLiteral("--role applies only to --kind console."));
        return;
    }
    const bool isDefaultRole = kind == QLatin1String("console") && role.isEmpty();
    if (isDefaultRole)
        role = QStringLiteral("viewer");
    run.then(
        run.api().clusterToken(kind, role),
        [&run, isDefaultRole](const session::IssuedToken &issued) {
            if (isDefaultRole)
                run.out().note(QStringLiteral("The token has the read-only role viewer. For more, "
                                              "add --role operator or --role admin."));
            if (run.json())
                run.out().json(
                    {{QStringLiteral("token"), issued.token},
                     {QStringLiteral("expires"), issued.expires.toMSecsSinceEpoch()}});
            else
                run.out().line(issued.token);
            if (run.out().isTerminal() && !run.json())
                run.out().note(QStringLiteral("It can be used once, until %1.")
                                   .arg(issued.expires.toLocalTime().toString(
                                       QStringLiteral("yyyy-MM-dd HH:mm:ss"))));
            run.finish();
        });
}

} // namespace

Applet clusterTokenApplet()
{
    Applet applet;
    applet.words = QStringList{"cluster", "token"};
    applet.summary = "Create a one-time token for joining a node or pairing a console.";
    applet.details = "The token is valid for 15 minutes. Requires the admin role.";
    applet.options = {
        {"kind", "KIND", "token type: node or console", {}, QStringList{"node", "console"}},
        {"role",
         "ROLE",
         "role for a console token: viewer, operator or admin (default: viewer)",
         {},
         QStringList{"viewer", "operator", "admin"}}};
    applet.examples = QStringList{
        "qdctl cluster token --kind node", "qdctl cluster token --kind console --role operator"};
    applet.run = issue;
    return applet;
}

} // namespace qd::cli
