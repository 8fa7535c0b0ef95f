// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/network.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "shared/protocol/api/methods/network_policy.h"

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

void reportOverlayStatus(Invocation &run, const api::NetworkStatus &status)
{
    if (run.json())
        run.out().json(api::jsonOf(api::toMap(status)));
    else
        printOverlayStatus(run.out(), status);
    printWarnings(run.out(), status.warnings);
}

void showOverlayStatus(Invocation &run)
{
    run.then(
        run.call(api::kNetworkStatus, {}, kNetworkCall), [&run](const api::NetworkStatus &status) {
            reportOverlayStatus(run, status);
            run.finish();
        });
}

const QString kCostOfEnabling = QStringLiteral(
    "Pods that started without the pod network lose their network until you replace them,\n"
    "for example with kubectl rollout restart. A node with --overlay off becomes NotReady,\n"
    "and its pods are evicted after 5 minutes.");

void enableOverlay(Invocation &run)
{
    if (!confirmAtPrompt(run, kCostOfEnabling + "\nEnable the pod network?")) {
        run.out().error("Cancelled");
        return run.finish(exit_status::failed);
    }
    const api::NetworkEnable request{run.values().text("pod-network")};
    run.then(
        run.call(api::kNetworkEnable, request, kNetworkCall),
        [&run](const api::NetworkStatus &status) {
            reportOverlayStatus(run, status);
            run.out().note(kCostOfEnabling);
            const bool isReady = status.warnings.isEmpty() &&
                                 std::ranges::all_of(status.nodes, [](const OverlayNode &node) {
                                     return node.state == OverlayNode::State::Ready;
                                 });
            if (!isReady)
                run.out().error("The pod network is enabled, but it is not ready on every node");
            run.finish(isReady ? exit_status::done : exit_status::failed);
        });
}

void switchBackend(Invocation &run)
{
    const api::NetworkBackend request{run.values().text("BACKEND"), run.values().has("force")};
    run.then(
        run.call(api::kNetworkSetBackend, request, {180'000, {}}),
        [&run](const api::NetworkStatus &status) {
            reportOverlayStatus(run, status);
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
        run.call(api::kNetworkTest, {run.values().text("node")}, kNetworkCall),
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

Cell policyStateCell(const PolicyEndpoint &endpoint)
{
    switch (endpoint.state) {
    case PolicyEndpoint::State::Enforced:
        return liveStateCell("enforced", Tone::Good, endpoint.stale);
    case PolicyEndpoint::State::Degraded:
        return liveStateCell("degraded", Tone::Warning, endpoint.stale);
    case PolicyEndpoint::State::Failed:
        return liveStateCell("failed", Tone::Bad, endpoint.stale);
    case PolicyEndpoint::State::Waiting:
        break;
    }
    return liveStateCell("waiting", Tone::Warning, endpoint.stale);
}

void listPolicyEndpoints(Invocation &run)
{
    run.then(
        run.call(api::kNetworkPolicyList, {}, kNetworkCall),
        [&run](const api::ClusterListing<PolicyEndpoint> &listing) {
            Table table({"NAME", "NODE", "STATE", "ADDRESS", "INGRESS", "EGRESS", "MESSAGE"});
            for (const PolicyEndpoint &each : listing.items)
                table.add(
                    {each.name, each.nodeName, policyStateCell(each), each.addresses.join(u','),
                     each.ingress.join(", "), each.egress.join(", "), each.message});
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(listing)));
            else if (listing.items.isEmpty())
                run.out().note("No policy selects a pod or container.");
            else
                table.print(run.out());
            printWarnings(run.out(), listing.warnings);
            run.finish();
        });
}

void checkConnection(Invocation &run)
{
    const api::NetworkCheck request{
        run.values().text("FROM"), run.values().text("TO"), run.values().text("PORT")};
    run.then(
        run.call(api::kNetworkCheck, request, kNetworkCall),
        [&run](const api::NetworkVerdict &verdict) {
            const auto outcome = [](bool allowed) -> QString {
                return allowed ? "allowed: " : "denied: ";
            };
            if (run.json()) {
                run.out().json(api::jsonOf(api::toMap(verdict)));
            } else {
                const auto &[egress, ingress] = std::tie(verdict.egress, verdict.ingress);
                run.out().line(
                    visible(outcome(verdict.allowed) + verdict.from + " to " + verdict.to));
                run.out().line(visible("  Egress " + outcome(egress.allowed) + egress.rule));
                run.out().line(visible("  Ingress " + outcome(ingress.allowed) + ingress.rule));
            }
            printWarnings(run.out(), verdict.warnings);
            run.finish(verdict.allowed ? exit_status::done : exit_status::failed);
        });
}

} // namespace

QD_COMMAND(630)
QList<Applet> networkApplets()
{
    Applet status;
    status.words = QStringList{"network", "status"};
    status.summary = "Show the overlay network's configuration, nodes and leases.";
    status.examples = QStringList{"qdctl network status"};
    status.run = showOverlayStatus;

    Applet enable;
    enable.words = QStringList{"network", "enable"};
    enable.summary = "Start the pod network on all nodes, now and at every boot.";
    enable.details = kCostOfEnabling + " Asks for confirmation at a shell prompt.";
    enable.options = {
        singleOption(
            "pod-network", "CIDR", "its range (default: the configured one, else 10.244.0.0/16)"),
        {"yes", {}, "do not ask for confirmation"}};
    enable.examples =
        QStringList{"qdctl network enable", "qdctl network enable --pod-network 10.32.0.0/16"};
    enable.exits = QStringList{"1 a node is not ready, or the request failed"};
    enable.run = enableOverlay;

    Applet backend;
    backend.words = QStringList{"network", "backend"};
    backend.summary = "Encrypt the traffic between nodes with WireGuard, or choose plain text.";
    backend.details =
        "Pods keep running. WireGuard needs the package wireguard-tools on every node,\n"
        "and UDP port 8285 between the nodes. A switch that fails is rolled back.";
    backend.arguments = {
        {"BACKEND", "wireguard or vxlan; or the present one, to stay unencrypted"}};
    backend.options = {{"force", {}, "switch at once, without checking or waiting for any node"}};
    backend.examples = QStringList{"qdctl network backend wireguard"};
    backend.run = switchBackend;

    Applet test;
    test.words = QStringList{"network", "test"};
    test.summary = "Send probes between the nodes across the overlay network.";
    test.options = {singleOption("node", "NAME", "send only from this node (default: all nodes)")};
    test.examples = QStringList{"qdctl network test", "qdctl network test --node node-2"};
    test.exits = QStringList{"1 a pair of nodes is unreachable, or the request failed"};
    test.run = testOverlay;

    Applet policy;
    policy.words = QStringList{"network", "policy"};
    policy.summary = "List the pods and containers that network policy filters.";
    policy.examples = QStringList{"qdctl network policy"};
    policy.run = listPolicyEndpoints;

    Applet check;
    check.words = QStringList{"network", "check"};
    check.summary = "Show whether network policy allows a connection, and which rule decides.";
    check.arguments = {
        {"FROM", "a pod ([NAMESPACE/]NAME), Calico container, node or IPv4 address"},
        {"TO", "likewise"},
        {"PORT", "such as 80 or 53/udp (default: icmp, a ping)", Argument::Count::Optional}};
    check.examples = QStringList{"qdctl network check shop/web shop/db 5432"};
    check.exits = QStringList{"1 the connection is denied, or the request failed"};
    check.run = checkConnection;
    return {status, enable, backend, test, policy, check};
}

} // namespace qd::cli
