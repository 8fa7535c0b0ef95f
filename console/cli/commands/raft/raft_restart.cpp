// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/future_progress.h"
#include "console/cli/core/named_node.h"
#include "console/client/api/rolling_restart.h"

namespace qd::cli {
namespace {

using Plan = QList<session::RestartStep>;

void tellPlan(Invocation &run, const Plan &plan, const Result<void> &may)
{
    if (run.json()) {
        run.out().json(QJsonObject{{QStringLiteral("steps"), session::restartJson(plan)}});
    } else {
        for (const session::RestartStep &step : plan) {
            const QString hand =
                step.leads ? QStringLiteral(" (transfers leadership first)") : QString();
            run.out().line(visible(step.name) + hand);
        }
    }
    if (!may)
        return run.fail(may.error().during(
            QStringLiteral("%1 cannot be restarted now").arg(plan.first().name)));
    run.finish();
}

void carryOut(Invocation &run, const Plan &plan)
{
    session::RestartOptions options{plan};
    options.deadlineMs = int(run.values().number(QStringLiteral("wait"), 60) * 1000);
    const auto told = [&run](const QString &sentence) {
        if (!run.json() && !run.isOver())
            run.out().line(visible(sentence));
    };
    const auto restarted = session::runRestart(run.client(), options, told);
    run.then(
        withProgress(run, QStringLiteral("Restarting agents"), plan.size(), restarted),
        [&run, plan] {
            if (run.json())
                run.out().json(QJsonObject{{QStringLiteral("steps"), session::restartJson(plan)}});
            run.finish();
        });
}

void begin(Invocation &run, const session::RestartScope &scope)
{
    run.then(session::surveyMembers(run.client()), [&run, scope](const QList<RaftStatus> &members) {
        const auto plan = session::planRestart(members, scope);
        if (!plan)
            return run.fail(plan.error());
        if (!run.values().has(QStringLiteral("plan")))
            return carryOut(run, *plan);
        tellPlan(run, *plan, session::mayRestart(members, plan->first().nodeId));
    });
}

void restart(Invocation &run)
{
    const QString name = run.values().text(QStringLiteral("NODE"));
    if (name.isEmpty() != run.values().has(QStringLiteral("all")))
        return run.wrongUsage(QStringLiteral("Specify a node or --all."));
    if (name.isEmpty())
        return begin(run, {true, {}});
    withNode(run, name, [&run](const Node &node, const QList<Node> &) {
        begin(run, {false, {node.id}});
    });
}

} // namespace

QD_COMMAND(170)
Applet raftRestartApplet()
{
    Applet applet;
    applet.words = QStringList{"raft", "restart"};
    applet.summary = "Restart the agents of store members, one at a time.";
    applet.details =
        "The leader transfers leadership and restarts last. Each restart waits until the\n"
        "previous member has rejoined and caught up. Units keep running. The command stops,\n"
        "reporting the node and the reason, if a member does not return or if another restart\n"
        "would lose quorum.";
    applet.arguments = {
        {"NODE", "node name or ID, as shown by `qdctl node list`", Argument::Count::Optional}};
    applet.options = {
        {"all", {}, "restart all members"},
        {"plan", {}, "only show the restart order and whether the restart can begin"},
        {"wait", "SECONDS", "time to wait for each member to return (default: 60)"}};
    applet.options.last().number = true;
    applet.examples = QStringList{"qdctl raft restart --all --plan", "qdctl raft restart node-2"};
    applet.exits = QStringList{"1 a node cannot be restarted safely, or did not return"};
    applet.run = restart;
    return applet;
}

} // namespace qd::cli
