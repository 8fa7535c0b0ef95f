// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/workload_output.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/api/methods/open_ports.h"

namespace qd::cli {
namespace {

void printExposure(Output &out, const api::OpenPorts &open, const QList<IngressRoute> &routes)
{
    Table ports({"NODE", "PORT", "ADDRESSES", "WHO", "WHY"});
    for (const api::OpenPort &row : open.items)
        ports.add(
            {row.nodeName, QString("%1/%2").arg(row.port).arg(row.protocol),
             row.addresses.join(u','), row.from.join(u','), row.reason});
    ports.print(out);
    if (routes.isEmpty())
        return;
    out.line({});
    Table sites({"ROUTE", "WHO", "WHY"});
    for (const IngressRoute &route : routes) {
        const QString scheme = route.tlsSecret.isEmpty() ? "http://" : "https://";
        const QString who = route.restrictions.join("; ");
        sites.add(
            {QString(scheme + route.host + route.path), who.isEmpty() ? api::kAnyone : who,
             route.source});
    }
    sites.print(out);
}

void showExposure(Invocation &run)
{
    run.then(run.call(api::kOpenPorts), [&run](const api::OpenPorts &open) {
        run.then(run.call(api::kIngressRouteList), [&run, open](api::Items<IngressRoute> routes) {
            routes.items.removeIf(
                [](const auto &route) { return route.state == IngressRoute::State::Rejected; });
            QJsonObject reply = api::jsonOf(api::toMap(open));
            reply["routes"] = jsonArrayOf(routes.items);
            if (run.json())
                run.out().json(reply);
            else
                printExposure(run.out(), open, routes.items);
            printWarnings(run.out(), open.warnings);
            run.finish(open.warnings.isEmpty() ? 0 : exit_status::failed);
        });
    });
}

} // namespace

QD_COMMAND(631)
QList<Applet> exposureApplets()
{
    Applet exposure;
    exposure.words = QStringList{"network", "exposure"};
    exposure.summary = "List the open ports and routes, who may use each, and why it is open.";
    exposure.details =
        "It counts the nodes' firewalls, but no router or firewall in front of them.\n"
        "The exit status is 1 if the list is incomplete.";
    exposure.examples = QStringList{"qdctl network exposure"};
    exposure.run = showExposure;
    return {exposure};
}

} // namespace qd::cli
