// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/invocation.h"
#include "console/cli/core/task_progress.h"

namespace qd::cli {
namespace {

void issue(Invocation &run)
{
    const QString kind = run.values().text(QStringLiteral("kind"));
    QString role = run.values().text(QStringLiteral("role"));
    if (kind.isEmpty()) {
        run.wrongUsage(QStringLiteral("--kind is required: node, worker or console."));
        return;
    }
    if (kind != QLatin1String("console") && !role.isEmpty()) {
        run.wrongUsage(QStringLiteral("--role applies only to --kind console."));
        return;
    }
    const bool isDefaultRole = kind == QLatin1String("console") && role.isEmpty();
    if (isDefaultRole)
        role = QStringLiteral("viewer");
    const bool isWorker = kind == QLatin1String("worker");
    if (!isWorker && (run.values().has("ttl") || run.values().has("label")))
        return run.wrongUsage(QStringLiteral("--ttl and --label apply only to --kind worker."));
    api::TokenRequest request{kind, role.isEmpty() ? std::nullopt : std::optional(role)};
    if (run.values().has("label"))
        request.name = run.values().text("label");
    if (run.values().has("ttl")) {
        request.ttl = secondsOf(run, QStringLiteral("ttl"));
        if (!request.ttl)
            return;
    }
    run.then(
        run.call(api::kClusterToken, request),
        [&run, isDefaultRole, isWorker](const session::IssuedToken &issued) {
            run.out().makePrivate();
            if (isDefaultRole)
                run.out().note(QStringLiteral("The token has the read-only role viewer. For more, "
                                              "add --role operator or --role admin."));
            if (run.json())
                run.out().json(
                    {{QStringLiteral("token"), issued.token},
                     {QStringLiteral("expires"),
                      issued.expires.isValid() ? QJsonValue(issued.expires.toMSecsSinceEpoch())
                                               : QJsonValue()}});
            else
                run.out().line(issued.token);
            if (run.out().isTerminal() && !run.json() && !isWorker)
                run.out().note(QStringLiteral("It can be used once, until %1.")
                                   .arg(issued.expires.toLocalTime().toString(
                                       QStringLiteral("yyyy-MM-dd HH:mm:ss"))));
            run.finish();
        });
}

} // namespace

QD_COMMAND(60)
Applet clusterTokenApplet()
{
    Applet applet;
    applet.words = QStringList{"cluster", "token"};
    applet.summary = "Create a token for joining a node or pairing a console.";
    applet.details =
        "A node or console token can be used once, within 15 minutes. A worker token admits any\n"
        "number of workers, and never a voter. Requires the admin role.";
    applet.options = {
        {"kind",
         "KIND",
         "token type: node, worker or console",
         {},
         QStringList{"node", "worker", "console"}},
        {"ttl", "TIME", "lifetime of a worker token (default: 24h; 0: until it is revoked)"},
        {"label", "TEXT", "description of a worker token, for `qdctl token list`"},
        {"role",
         "ROLE",
         "role for a console token: viewer, operator or admin (default: viewer)",
         {},
         QStringList{"viewer", "operator", "admin"}}};
    applet.examples = QStringList{
        "qdctl cluster token --kind node", "qdctl cluster token --kind console --role operator",
        "qdctl cluster token --kind worker --ttl 30d --label autoscaler"};
    applet.run = issue;
    return applet;
}

} // namespace qd::cli
