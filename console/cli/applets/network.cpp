// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/api/methods/network.h"
#include "console/cli/applets.h"
#include "console/cli/workload_output.h"

namespace qd::cli {
namespace {

const session::CallOptions kNetworkCall{60'000, {}};

Cell overlayStateCell(const OverlayNode &node)
{
    switch (node.state) {
    case OverlayNode::State::Ready:
        return liveStateCell(
            "ready", node.message.isEmpty() ? Tone::Good : Tone::Warning, node.stale);
    case OverlayNode::State::Waiting:
        return liveStateCell("waiting", Tone::Warning, node.stale);
    case OverlayNode::State::Failed:
        return liveStateCell("failed", Tone::Bad, node.stale);
    case OverlayNode::State::Off:
        break;
    }
    return liveStateCell("off", Tone::Faint, node.stale);
}

void printOverlayStatus(Output &out, const api::NetworkStatus &status)
{
    out.line(
        "Configuration: " + (status.config.isEmpty() ? QStringLiteral("not set")
                                                     : visible(status.config.simplified())));
    out.line({});
    Table nodes({"NODE", "STATE", "SUBNET", "BACKEND", "PUBLIC IP", "MTU", "PEERS", "MESSAGE"});
    for (const OverlayNode &node : status.nodes)
        nodes.add(
            {node.nodeName, overlayStateCell(node), node.subnet, node.backend, node.publicIp,
             numberCell(node.mtu > 0 ? QString::number(node.mtu) : QString()), qint64(node.peers),
             node.message});
    nodes.print(out);
    if (status.leases.isEmpty())
        return;
    out.line({});
    Table leases({"LEASE", "NODE", "PUBLIC IP", "BACKEND", "EXPIRES"});
    for (const SubnetLease &lease : status.leases)
        leases.add(
            {lease.subnet, lease.nodeName, lease.publicIp, lease.backend,
             lease.expires.isValid() ? lease.expires.toLocalTime().toString("yyyy-MM-dd HH:mm:ss")
                                     : QStringLiteral("never")});
    leases.print(out);
}

void showOverlayStatus(Invocation &run)
{
    run.then(
        session::call(run.client(), api::kNetworkStatus, {}, kNetworkCall),
        [&run](const api::NetworkStatus &status) {
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(status)));
            else
                printOverlayStatus(run.out(), status);
            printWarnings(run.out(), status.warnings);
            run.finish();
        });
}

void printProbes(Output &out, const QList<api::NetworkProbe> &probes)
{
    Table table({"FROM", "TO", "ROUND TRIP", "RESULT"});
    for (const api::NetworkProbe &probe : probes) {
        const QString time = QString::number(double(probe.roundTripUs) / 1000, 'f', 2) + " ms";
        table.add(
            {probe.from, probe.to, numberCell(probe.reachable ? time : QString()),
             probe.reachable ? Cell("reachable", Tone::Good)
                             : Cell("unreachable: " + probe.error, Tone::Bad)});
    }
    table.print(out);
}

void testOverlay(Invocation &run)
{
    run.then(
        session::call(run.client(), api::kNetworkTest, {run.values().text("node")}, kNetworkCall),
        [&run](const api::Items<api::NetworkProbe> &probes) {
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(probes)));
            else if (probes.items.isEmpty())
                run.out().note("There is no pair of nodes to test.");
            else
                printProbes(run.out(), probes.items);
            const auto failed =
                std::ranges::count(probes.items, false, &api::NetworkProbe::reachable);
            if (failed > 0)
                run.out().error(
                    QStringLiteral("%1 of %2 probes failed").arg(failed).arg(probes.items.size()));
            run.finish(failed > 0 ? exit_status::failed : exit_status::done);
        });
}

} // namespace

QList<Applet> networkApplets()
{
    Applet status;
    status.words = QStringList{"network", "status"};
    status.summary = "Show the overlay network's configuration, nodes and leases.";
    status.examples = QStringList{"qdctl network status"};
    status.run = showOverlayStatus;

    Applet test;
    test.words = QStringList{"network", "test"};
    test.summary = "Send probes between the nodes across the overlay network.";
    test.options = {singleOption("node", "NAME", "send only from this node (default: all nodes)")};
    test.examples = QStringList{"qdctl network test", "qdctl network test --node node-2"};
    test.exits = QStringList{"1 a pair of nodes is unreachable, or the request failed"};
    test.run = testOverlay;
    return {status, test};
}

} // namespace qd::cli
