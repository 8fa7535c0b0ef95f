// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/update_output.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/reboots.h"

namespace qd::cli {
namespace {

const Argument kUpdateNode{"NODE", "node name or ID"};
/// A check waits for the server, and a change for a unit.
const session::CallOptions kNodeUpdateCall{90'000, {}};

QString nodeUpdateText(const NodeUpdate &node)
{
    return visible(
        node.nodeName + ": " + updateStateCell(node).text +
        (node.reason.isEmpty() ? "" : ". " + node.reason));
}

QString settingsText(const NodeUpdate &node)
{
    return visible(QStringLiteral("%1: group %2, strategy %3, window %4, server %5")
                       .arg(
                           node.nodeName, node.group, node.strategy,
                           node.windowStart.isEmpty()
                               ? "any time"
                               : node.windowStart + " for " + node.windowLength,
                           node.server.isEmpty() ? "this cluster" : node.server));
}

/// Tries every node, and reports each failure.
template <class Request>
Task<> callEachNode(
    Invocation *run, const api::Method<Request, NodeUpdate> *method, Request request,
    QStringList nodes, QString (*describe)(const NodeUpdate &))
{
    api::ClusterListing<NodeUpdate> results;
    int status = exit_status::done;
    for (const QString &node : nodes) {
        request.node = node;
        const auto reply = co_await fromFuture(run->call(*method, request, kNodeUpdateCall));
        if (reply) {
            results.items.append(*reply);
            if (!run->json())
                run->out().line(describe(*reply));
        } else {
            results.warnings.append(node + ": " + explain(reply.error()));
            run->out().error(visible(results.warnings.last()));
            status = std::max(status, statusOf(reply.error()));
        }
    }
    if (run->json())
        run->out().json(listingJson(results));
    run->finish(status);
    co_return {};
}

/// On the nodes of the argument NODE, or on all if there are none.
template <class Request>
void callNodes(
    Invocation &run, const api::Method<Request, NodeUpdate> &method, const Request &request,
    QString (*describe)(const NodeUpdate &) = nodeUpdateText)
{
    const auto start = [&run, &method, request, describe](const QStringList &nodes) {
        callEachNode(&run, &method, request, nodes, describe).spawn(&run, ignore);
    };
    if (run.values().all("NODE").contains(QString()))
        return run.wrongUsage("NODE is empty.");
    if (run.values().has("NODE"))
        return start(run.values().all("NODE"));
    run.then(run.api().nodes(), [start](const session::Listing<Node> &nodes) {
        QStringList names;
        for (const Node &node : nodes.items) {
            if (node.role != Node::Role::Proxy)
                names.append(node.name);
        }
        start(names);
    });
}

void configureNodes(Invocation &run)
{
    if (run.values().has("NODE") == run.values().has("all"))
        return run.wrongUsage("Give either NODE or --all.");
    const api::UpdateConfiguration change{
        {},
        optionalText(run, "group"),
        optionalText(run, "server"),
        optionalText(run, "strategy"),
        optionalText(run, "window-start"),
        optionalText(run, "window-length"),
        optionalText(run, "lock-group"),
        optionalText(run, "rate-limit")};
    if (api::toMap(change).size() == 1)
        return run.wrongUsage("Give at least one setting. `qdctl update status NODE` shows them.");
    callNodes(run, api::kUpdateConfigure, change, settingsText);
}

Applet updateConfigureApplet()
{
    Applet applet = makeApplet(
        "update configure", "Change the channel, reboot strategy or window of nodes.",
        {{"NODE", "node name or ID", Argument::Count::Any}}, "node-3 --group beta", configureNodes);
    applet.details = "It edits each node's update.conf. An empty value restores the default.";
    applet.options = {
        {"all", {}, "all nodes"},
        {"group", "NAME", "the update group; each channel has one of the same name"},
        {"strategy", "NAME", "best-effort, etcd-lock, reboot or off"},
        {"window-start", "TIME", "reboot only from HH:MM, or from \"Ddd HH:MM\" each week"},
        {"window-length", "DURATION", "the window's length, such as 1h30m"},
        {"lock-group", "NAME", "use this group's reboot lock"},
        {"server", "URL", "an Omaha server to use instead of the cluster's own"},
        {"rate-limit", "RATE", "download rate limit in bytes per second, such as 10M"}};
    applet.examples.append("qdctl update configure --all --window-start 04:00 --window-length 2h");
    return applet;
}

Applet updateRollbackApplet()
{
    Applet applet = makeApplet(
        "update rollback", "Return a node to the version in its other slot.", {kUpdateNode},
        "node-2", [](Invocation &run) {
            callNodes(run, api::kUpdateRollback, {{}, !run.values().has("no-reboot")});
        });
    applet.details =
        "The node reboots under the reboot lock, and skips the version that it leaves until\n"
        "`qdctl update reset --retry`. To move a whole group back, use `qdctl update pin`.";
    applet.options = {{"no-reboot", {}, "only select the slot for the next boot"}};
    return applet;
}

Applet updateResetApplet()
{
    Applet applet = makeApplet(
        "update reset", "Discard a node's staged update.", {kUpdateNode}, "node-2 --retry",
        [](Invocation &run) {
            callNodes(run, api::kUpdateReset, {{}, run.values().has("retry")});
        });
    applet.options = {
        {"retry", {}, "also allow the versions that failed on it or were rolled back"}};
    return applet;
}

Applet rebootVerbApplet(
    const QString &name, const api::Method<api::UpdateTarget, void> &method, const QString &result)
{
    return makeApplet(
        name, method.help, {kUpdateNode}, "node-2", [&method, result](Invocation &run) {
            const QString node = run.values().text("NODE");
            callAndPrint(run, method, {node}, printText(node + ": " + result));
        });
}

Applet rebootApplet()
{
    Applet applet = rebootVerbApplet("update reboot", api::kUpdateReboot, "reboot queued");
    applet.options = {{"dry-run", {}, "only show which sites go down"}};
    applet.run = [reboot = applet.run](Invocation &run) {
        const bool isDry = run.values().has("dry-run");
        if (run.json() && !isDry)
            return reboot(run);
        withNode(
            run, run.values().text("NODE"), [&run, reboot, isDry](const Node &node, const auto &) {
                withSiteWarnings(
                    run, node, session::Departure::Whole,
                    [&run, reboot, isDry](const QStringList &sites) {
                        if (!run.json())
                            printWarnings(run.out(), sites);
                        if (!isDry)
                            return reboot(run);
                        run.succeed(
                            {{"warnings", QJsonArray::fromStringList(sites)}},
                            sites.isEmpty() ? "No site goes down" : "Not rebooted");
                    });
            });
    };
    return applet;
}

void printRebootQueues(Invocation &run, const api::Listing<RebootQueue> &queues)
{
    for (const RebootQueue &queue : queues.items) {
        run.out().line(
            visible(QStringLiteral("Reboot lock%1: %2 of %3 available")
                        .arg(
                            queue.group.isEmpty() ? "" : u' ' + queue.group,
                            QString::number(queue.available), QString::number(queue.max))));
        Table table({"NODE", "LOCK", "PHASE", "SINCE", "REASON"});
        for (const RebootTicket &ticket : queue.holders + queue.waiting)
            table.add(
                {ticket.nodeName.isEmpty() ? ticket.node : ticket.nodeName,
                 QString(queue.holders.contains(ticket) ? "held" : "queued"), ticket.phase,
                 ageText(ticket.since), ticket.reason});
        if (!table.isEmpty())
            table.print(run.out());
        if (!queue.warning.isEmpty())
            printWarnings(run.out(), {queue.warning});
    }
}

} // namespace

QD_COMMAND(690)
QList<Applet> updateApplets()
{
    return {
        makeApplet(
            "update check", "Make nodes check for an update now.",
            {{"NODE", "node name or ID (default: all)", Argument::Count::Any}}, "node-2",
            [](Invocation &run) { callNodes(run, api::kUpdateCheck, {}); }),
        updateConfigureApplet(),
        updateRollbackApplet(),
        updateResetApplet(),
        rebootApplet(),
        rebootVerbApplet("update cancel", api::kUpdateCancelReboot, "reboot cancelled"),
        makeApplet(
            "update queue", "Show which nodes hold the reboot lock, and which wait for it.", {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kRebootLockQueues, {}, printRebootQueues);
            })};
}

} // namespace qd::cli
