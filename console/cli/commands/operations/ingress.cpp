// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/ingress.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "shared/formats/routes/options.h"
#include "shared/protocol/api/methods/forwards.h"

namespace qd::cli {
namespace {

const session::CallOptions kIngressCall{60'000, {}};

template <class Row>
QString ingressStateOf(const Row &row)
{
    return codec::toJson(row).value("state").toString().toLower();
}

void reportIngress(Invocation &run, const api::IngressStatus &status)
{
    const IngressSettings &settings = status.settings;
    if (run.json()) {
        run.out().json(api::jsonOf(api::toMap(status)));
    } else if (!settings.enabled) {
        run.out().line("The ingress is off. To start it, run qdctl ingress enable");
    } else {
        run.out().line(
            "Address: " + (settings.addresses.isEmpty() ? "none" : settings.addresses.join(", ")));
        if (!status.classes.isEmpty())
            run.out().line("Adopted classes: " + status.classes.join(", "));
        if (!status.trustedProxies.isEmpty())
            run.out().line(
                "Trusted proxies: " + status.trustedProxies.join(", ") +
                (status.proxyProtocol ? " (PROXY protocol)" : ""));
        if (status.ipv6 == false)
            run.out().line("IPv6: off");
        run.out().line(QStringLiteral("Ports: %1 (HTTP), %2 (HTTPS)\n")
                           .arg(settings.httpPort)
                           .arg(settings.httpsPort));
        Table table({"NODE", "STATE", "ROUTES", "HAPROXY", "MESSAGE"});
        for (const IngressNode &node : status.nodes) {
            const Tone tone = node.state == IngressNode::State::Ready  ? Tone::Good
                              : node.state == IngressNode::State::Down ? Tone::Bad
                                                                       : Tone::Warning;
            table.add(
                {node.nodeName, liveStateCell(ingressStateOf(node), tone, node.stale),
                 qint64(node.routes), node.version, node.message});
        }
        table.print(run.out());
    }
    printWarnings(run.out(), status.warnings);
    if (!settings.enabled || status.ready)
        return run.finish();
    run.out().error("The ingress is enabled, but it is not ready");
    run.finish(exit_status::failed);
}

void enableIngress(Invocation &run)
{
    const Values &values = run.values();
    if (values.has("node") && values.has("all-voters"))
        return run.wrongUsage("Use either --node or --all-voters");
    api::IngressEnable request;
    if (values.has("node") || values.has("all-voters"))
        request.nodes = values.all("node");
    if (values.has("address"))
        request.address = values.text("address") == u"none" ? QString() : values.text("address");
    for (const QString name : {"http-port", "https-port"}) {
        if (!values.has(name))
            continue;
        const quint16 port = values.text(name).toUShort();
        if (port == 0)
            return run.wrongUsage("--" + name + " must be a number from 1 to 65535");
        (name == u"http-port" ? request.httpPort : request.httpsPort) = port;
    }
    for (const QString name : {"class", "trusted-proxy"}) {
        if (values.has(name))
            (name == u"class" ? request.classes : request.trustedProxies) =
                values.all(name) == QStringList{"none"} ? QStringList() : values.all(name);
    }
    for (const QString name : {"proxy-protocol", "ipv6"}) {
        if (!values.has(name))
            continue;
        if (values.text(name) != u"on" && values.text(name) != u"off")
            return run.wrongUsage("--" + name + " must be on or off");
        (name == u"ipv6" ? request.ipv6 : request.proxyProtocol) = values.text(name) == u"on";
    }
    run.then(
        run.call(api::kIngressEnable, request, kIngressCall),
        [&run](const api::IngressStatus &status) { reportIngress(run, status); });
}

void disableIngress(Invocation &run)
{
    if (!confirmAtPrompt(run, "Stop serving all routes?")) {
        run.out().error("Cancelled");
        return run.finish(exit_status::failed);
    }
    run.then(run.call(api::kIngressDisable), [&run] {
        run.succeed({{"enabled", false}}, "The ingress is disabled.");
    });
}

void listIngressRoutes(Invocation &run)
{
    run.then(run.call(api::kIngressRouteList), [&run](const api::Items<IngressRoute> &routes) {
        Table table(
            {"HOST", "PATH", "TYPE", "BACKEND", "READY", "TLS", "SOURCE", "STATE", "MESSAGE"});
        for (const IngressRoute &route : routes.items) {
            const Tone tone = route.state == IngressRoute::State::Active     ? Tone::Good
                              : route.state == IngressRoute::State::Rejected ? Tone::Bad
                                                                             : Tone::Warning;
            table.add(
                {route.host, route.path, route.pathType, route.backend, qint64(route.endpoints),
                 route.tlsSecret, route.source, Cell(ingressStateOf(route), tone),
                 route.message.isEmpty() ? route.restrictions.join("; ") : route.message});
        }
        if (run.json())
            run.out().json({{"items", jsonArrayOf(routes.items)}});
        else if (table.isEmpty())
            run.out().note("There are no routes, or the ingress is off.");
        else
            table.print(run.out());
        run.finish();
    });
}

void listIngressTraffic(Invocation &run)
{
    run.then(
        run.call(api::kIngressTraffic, {}, kIngressCall),
        [&run](const api::IngressTraffic &traffic) {
            Table table({"ROUTES", "REQUESTS", "4XX", "5XX", "LATENCY"});
            for (const api::RouteTraffic &row : traffic.items)
                table.add(
                    {row.routes, row.requests, row.clientErrors, row.serverErrors,
                     QStringLiteral("%1 ms").arg(row.latencyMs)});
            if (run.json())
                run.out().json(api::jsonOf(api::toMap(traffic)));
            else
                table.print(run.out());
            printWarnings(run.out(), traffic.warnings);
            run.finish();
        });
}

QList<Applet> forwardApplets()
{
    Applet forward;
    forward.words = QStringList{"ingress", "forward"};
    forward.summary = "Route a domain to a machine outside the cluster, such as a NAS.";
    forward.details = "Run it again to replace the route. Each --option stays until it is removed.";
    forward.arguments = {
        {"DOMAIN", "The name that visitors use"}, {"URL", "The machine's IPv4 address and port"}};
    forward.options = {
        {"via", "NODE", "on a mesh, a node that reaches the machine; may be repeated"},
        {"option", "NAME=VALUE", "such as allow-list=10.0.0.0/8; an empty value removes it"},
        {"http-only", {}, "serve the domain without HTTPS"}};
    forward.examples = QStringList{"qdctl ingress forward nas.example.com http://192.168.1.5:5000"};
    forward.run = [](Invocation &run) {
        const Values &values = run.values();
        const auto options = routes::declarationOf(values.all("option"));
        if (!options)
            return run.wrongUsage(options.error().text());
        const api::IngressForward request{
            values.text("DOMAIN"), values.text("URL"), values.all("via"), values.has("http-only"),
            *options};
        run.then(run.call(api::kIngressForward, request, kIngressCall), [&run, request] {
            run.succeed({{"host", request.host}}, "The route is set; see qdctl ingress routes.");
        });
    };

    Applet unforward;
    unforward.words = QStringList{"ingress", "unforward"};
    unforward.summary = "Remove a route that ingress forward has made.";
    unforward.arguments = {{"DOMAIN", "The name that visitors use"}};
    unforward.examples = QStringList{"qdctl ingress unforward nas.example.com"};
    unforward.run = [](Invocation &run) {
        const api::IngressHost request{run.values().text("DOMAIN")};
        run.then(run.call(api::kIngressUnforward, request), [&run, request] {
            run.succeed({{"host", request.host}}, "The route is removed.");
        });
    };
    return {forward, unforward};
}

} // namespace

QD_COMMAND(640)
QList<Applet> ingressApplets()
{
    Applet enable;
    enable.words = QStringList{"ingress", "enable"};
    enable.summary = "Serve Ingresses and the routes of units with HAProxy.";
    enable.details = "Run it again to change a setting. Omitted options keep their values.";
    enable.options = {
        {"node", "NAME", "run on this node; may be repeated"},
        {"all-voters", {}, "run on every voter (the default)"},
        singleOption("address", "POOL_OR_IP", "a floating address, or none"),
        singleOption("http-port", "PORT", "the port for HTTP (default: 80)"),
        singleOption("https-port", "PORT", "the port for HTTPS (default: 443)"),
        {"class", "NAME", "also serve this class, or none; may be repeated"},
        {"trusted-proxy", "RANGE", "a load balancer in front, or none; may be repeated"},
        singleOption("proxy-protocol", "on|off", "trusted proxies send the PROXY protocol"),
        singleOption("ipv6", "on|off", "also listen on the nodes' IPv6 addresses (default: on)")};
    enable.examples = QStringList{
        "qdctl ingress enable", "qdctl ingress enable --node node-1 --address 10.0.0.100"};
    enable.exits = QStringList{"1 the ingress is not ready, or the request failed"};
    enable.run = enableIngress;

    Applet disable;
    disable.words = QStringList{"ingress", "disable"};
    disable.summary = "Stop the ingress. Ingresses and Secrets are kept.";
    disable.options = {{"yes", {}, "do not ask for confirmation"}};
    disable.examples = QStringList{"qdctl ingress disable"};
    disable.run = disableIngress;

    Applet status;
    status.words = QStringList{"ingress", "status"};
    status.summary = "Show the ingress's address and its state on each node.";
    status.examples = QStringList{"qdctl ingress status"};
    status.exits = enable.exits;
    status.run = [](Invocation &run) {
        run.then(
            run.call(api::kIngressStatus, {}, kIngressCall),
            std::bind_front(reportIngress, std::ref(run)));
    };

    Applet routes;
    routes.words = QStringList{"ingress", "routes"};
    routes.summary = "List the routes, and why any is not served as written.";
    routes.examples = QStringList{"qdctl ingress routes"};
    routes.run = listIngressRoutes;

    Applet traffic;
    traffic.words = QStringList{"ingress", "traffic"};
    traffic.summary = "Show the requests, errors and latency of the routes.";
    traffic.details = "The counts start again when a route or a certificate changes.";
    traffic.examples = QStringList{"qdctl ingress traffic"};
    traffic.run = listIngressTraffic;
    return QList{enable, disable, status, routes, traffic} + forwardApplets();
}

} // namespace qd::cli
