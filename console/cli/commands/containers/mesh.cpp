// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/mesh.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/workload_output.h"
#include "console/client/api/enable_mesh.h"

namespace qd::cli {
namespace {

Cell meshPathCell(const MeshLink &link)
{
    switch (link.path) {
    case MeshLink::Path::Lan:
        return liveStateCell("LAN", Tone::Good, link.stale);
    case MeshLink::Path::Direct:
        return liveStateCell("direct", Tone::Good, link.stale);
    case MeshLink::Path::Relayed:
        return liveStateCell("relayed", Tone::Good, link.stale);
    case MeshLink::Path::Down:
        break;
    }
    return liveStateCell("down", Tone::Bad, link.stale);
}

void printMeshStatus(Output &out, const api::MeshStatus &status)
{
    if (status.members.isEmpty())
        return out.line("This cluster has no mesh. For nodes on other networks: qdctl mesh enable");
    Table members({"NODE", "ADDRESS", "SITE", "OUTSIDE", "LOCAL"});
    for (const api::MeshMember &each : status.members)
        members.add(
            {each.name, each.address, each.site, each.outside.join(u','), each.local.join(u',')});
    members.print(out);
    if (status.links.isEmpty())
        return;
    out.line({});
    Table links({"FROM", "TO", "PATH", "THROUGH", "ROUND TRIP", "MTU", "MESSAGE"});
    for (const MeshLink &link : status.links) {
        const QString time = QString("%1 ms").arg(double(link.roundTripUs) / 1000, 0, 'f', 1);
        links.add(
            {link.nodeName, link.peerName, meshPathCell(link),
             link.relay.isEmpty() ? link.endpoint : link.relay,
             numberCell(link.path == MeshLink::Path::Down ? QString() : time), qint64(link.mtu),
             link.message});
    }
    links.print(out);
}

void showMeshStatus(Invocation &run)
{
    run.then(run.call(api::kMeshStatus, {}), [&run](const api::MeshStatus &status) {
        if (run.json())
            run.out().json(api::jsonOf(api::toMap(status)));
        else
            printMeshStatus(run.out(), status);
        printWarnings(run.out(), status.warnings);
        run.finish();
    });
}

void moveOntoMesh(Invocation &run)
{
    const auto progress = [&run](const QString &step) { run.out().note(visible(step)); };
    session::enableMesh(run.client(), run.values().text("network"), progress)
        .spawn(run.keep(std::make_unique<QObject>()), [&run](const Result<void> &done) {
            done ? showMeshStatus(run) : run.fail(done.error());
        });
}

} // namespace

QD_COMMAND(633)
QList<Applet> meshApplets()
{
    Applet status;
    status.words = QStringList{"mesh", "status"};
    status.summary = "Show the mesh's nodes, sites and links.";
    status.examples = QStringList{"qdctl mesh status"};
    status.run = showMeshStatus;

    Applet enable;
    enable.words = QStringList{"mesh", "enable"};
    enable.summary = "Move the nodes onto a mesh, so that nodes on other networks can join.";
    enable.details =
        "Each node gets a permanent address inside WireGuard, and its agent restarts. Every\n"
        "node needs wireguard-tools, and the UDP ports 51871 and 51872. This cannot be undone.\n"
        "Repeat the command to resume it.";
    enable.options = {
        singleOption("network", "CIDR", "a private /16 (default: 10.209.0.0/16 if it is free)"),
        consentOption()};
    enable.examples = QStringList{"qdctl mesh enable"};
    enable.run = [](Invocation &run) {
        withConsent(
            run, api::kMeshEnable.name, {}, "Enable the mesh?", [&run] { moveOntoMesh(run); });
    };
    return {status, enable};
}

} // namespace qd::cli
