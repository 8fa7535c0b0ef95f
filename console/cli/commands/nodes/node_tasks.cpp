// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/task_progress.h"
#include "console/cli/core/workload_output.h"
#include "shared/async/async.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::cli {
namespace {

Applet applet(const char *verb, const char *told, const api::Method<api::NodeId, FleetTask> &method)
{
    Applet out;
    out.words = QStringList{"node", QString::fromLatin1(verb)};
    out.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    out.examples = QStringList{QStringLiteral("qdctl node %1 node-2").arg(QLatin1String(verb))};
    out.run = [told, &method](Invocation &run) {
        const QString name = run.values().text(QStringLiteral("NODE"));
        withNode(run, name, [&run, told, &method](const Node &node, const QList<Node> &) {
            run.then(run.call(method, {node.id}), [&run, told, node](const FleetTask &task) {
                run.succeed(codec::toJson(task), QString::fromLatin1(told).arg(visible(node.name)));
            });
        });
    };
    return out;
}

/// Prints the sites that the drain interrupts, and the data that does not move.
Task<> announceDrain(Invocation *run, Node node)
{
    if (run->json())
        co_return {};
    QD_CO_TRY_ASSIGN(
        warnings,
        co_await session::siteWarnings(run->client(), node, session::Departure::WithConsent));
    printWarnings(run->out(), *warnings);

    if (run->values().has("dry-run")) { // its plan names the data
        const QCborMap request = api::toMap(api::Drain{node.id});
        QD_CO_TRY_ASSIGN(
            losses, co_await session::lossesOf(run->client(), api::kNodeDrain.name, request));
        printWarnings(run->out(), *losses);
        co_return {};
    }
    auto planning = fromFuture(run->api().fleetPlan(node.id, {}));
    QD_CO_TRY_ASSIGN(plan, co_await planning);
    for (const UnitMove &move : plan->moves) {
        if (leavesData(move))
            run->out().note(visible(move.unit + ": " + move.reason));
    }
    co_return {};
}

void beginDrain(
    Invocation &run, const api::Drain &request, const Node &node, const QList<Node> &all)
{
    run.then(run.call(api::kNodeDrain, request), [&run, node, all](const FleetTask &task) {
        if (!run.values().has(QStringLiteral("no-wait")))
            return followTask(run, task, all);
        run.succeed(
            codec::toJson(task), QStringLiteral("%1 is being drained").arg(visible(node.name)));
    });
}

void drain(Invocation &run)
{
    const auto seconds = secondsOf(run, QStringLiteral("deadline"));
    if (!seconds)
        return;
    const int atOnce = int(run.values().number(QStringLiteral("at-once"), 1));
    const QString name = run.values().text(QStringLiteral("NODE"));
    const auto begin = [&run, seconds, atOnce](const Node &node, const QList<Node> &all) {
        if (run.values().has(QStringLiteral("dry-run")))
            return showPlan(run, node.id, all);
        const api::Drain request{node.id, *seconds, atOnce, run.values().has("force")};
        withConsent(
            run, api::kNodeDrain.name, api::toMap(request), "Drain the node?",
            [&run, request, node, all] { beginDrain(run, request, node, all); });
    };
    withNode(run, name, [&run, begin](const Node &node, const QList<Node> &all) {
        announceDrain(&run, node).spawn(&run, [&run, begin, node, all](const Result<void> &shown) {
            if (!run.isOver())
                shown ? begin(node, all) : run.fail(shown.error());
        });
    });
}

Applet drainApplet()
{
    Applet out;
    out.words = QStringList{"node", "drain"};
    out.summary = "Cordon a node and move its units to other nodes.";
    out.details =
        "Instances of a template move one at a time: each waits until the previous one is\n"
        "running elsewhere. Units that cannot run elsewhere stay and are listed with the\n"
        "reason. Global units also stay. The drain continues if this command is interrupted.\n"
        "`qdctl node uncordon` cancels it; until then, the node accepts no new units.\n"
        "Pods are evicted, one ready pod of a workload at a time. DaemonSet pods stay.\n"
        "Local volumes are copied to other nodes, and their pods follow them.\n"
        "If the node has pods without a controller, the drain is refused unless it is forced.\n"
        "A drain that would leave a site down needs your consent.";
    out.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    out.options = {
        {"deadline", "TIME",
         "stop draining after TIME, e.g. 10m; remaining units stay on the node"},
        {"at-once",
         "N",
         "instances of one template to move in parallel (default: 1)",
         {},
         {},
         true},
        {"force", {}, "also delete pods without a controller; nothing replaces them"},
        consentOption(),
        {"no-wait", {}, "submit the request without waiting for it to complete"},
        {"dry-run", {}, "only show where each unit would move and which units cannot move"}};
    out.examples =
        QStringList{"qdctl node drain node-2 --dry-run", "qdctl node drain node-2 --deadline 10m"};
    out.exits = QStringList{"1 a unit remains on the node or is not running elsewhere, or the "
                            "drain was refused or cancelled"};
    out.run = drain;
    return out;
}

/// From now on by itself, or on request only.
void setPolicy(Invocation &run)
{
    constexpr qint64 kUsualPauseS = 60;
    const qint64 threshold = run.values().number(QStringLiteral("auto"), 0);
    const auto given = secondsOf(run, QStringLiteral("pause"));
    if (!given)
        return;
    const qint64 pause = run.values().has(QStringLiteral("pause")) ? *given : kUsualPauseS;
    const api::Rebalance policy{QStringLiteral("policy"), threshold, pause};
    run.then(run.call(api::kFleetRebalance, policy), [&run, threshold](const auto &) {
        const QString when = QStringLiteral("when a node has %1 more than another").arg(threshold);
        if (!run.json())
            run.out().line(QStringLiteral("units are rebalanced %1")
                               .arg(threshold > 0 ? when : QStringLiteral("on request only")));
        run.finish();
    });
}

void rebalance(Invocation &run)
{
    if (run.values().has(QStringLiteral("auto")))
        return setPolicy(run);
    const bool dry = run.values().has(QStringLiteral("dry-run"));
    const bool cancel = run.values().has(QStringLiteral("cancel"));
    if (dry && cancel)
        return run.wrongUsage(QStringLiteral("--dry-run cannot be combined with --cancel."));
    if (cancel)
        return cancelTask(run, kRebalance);
    run.then(run.api().nodes(), [&run, dry](const session::Listing<Node> &nodes) {
        if (dry)
            return showPlan(run, kRebalance, nodes.items);
        run.then(run.api().fleetRebalance(), [&run, all = nodes.items](const FleetTask &task) {
            followTask(run, task, all);
        });
    });
}

Applet rebalanceApplet()
{
    Applet out;
    out.words = QStringList{"node", "rebalance"};
    out.summary = "Redistribute units across the nodes.";
    out.details =
        "Uses the fewest possible moves and moves one unit at a time: each waits until the\n"
        "previous one is running. Rebalancing stops if a moved unit fails to run, and continues\n"
        "if this command is interrupted. Cordoned nodes keep their units.";
    out.options = {
        {"dry-run", {}, "only show which units would move, and why"},
        {"cancel", {}, "cancel the rebalance in progress"},
        {"auto",
         "N",
         "rebalance automatically when a node has N more units than another (0 disables)",
         {},
         {},
         true},
        {"pause", "TIME", "with --auto, the delay between moves (default: 1min)"}};
    out.examples = QStringList{
        "qdctl node rebalance --dry-run", "qdctl node rebalance",
        "qdctl node rebalance --auto 5 --pause 10m"};
    out.exits = QStringList{
        "1 a moved unit is not running on its new node, or the rebalance was cancelled"};
    out.run = rebalance;
    return out;
}

} // namespace

QD_COMMAND(100)
QList<Applet> nodeTaskApplets()
{
    Applet cordon = applet("cordon", "%1 cordoned", api::kNodeCordon);
    cordon.summary = "Mark a node as unschedulable.";
    cordon.details =
        "Units already on the node stay there. Global units, including new ones, still run on\n"
        "it.";
    Applet uncordon = applet("uncordon", "%1 uncordoned", api::kNodeUncordon);
    uncordon.summary = "Mark a node as schedulable.";
    uncordon.details = "Units are not moved back to the node.";
    return {cordon, uncordon, drainApplet(), rebalanceApplet()};
}

} // namespace qd::cli
