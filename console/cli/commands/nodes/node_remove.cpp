// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/named_node.h"
#include "console/client/api/membership_waits.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::cli {
namespace {

using VolumeListing = Result<api::Items<LocalVolume>>;

QStringList lossesOfRemoval(const Node &node, const VolumeListing &volumes)
{
    if (!volumes)
        return {"Cannot check which volumes would be lost: " + volumes.error().text()};
    QStringList names;
    for (const LocalVolume &volume : volumes->items) {
        if (volume.isLostWith(node.name))
            names.append(volume.claim.isEmpty() ? volume.name : volume.claim);
    }
    if (names.isEmpty())
        return {};
    return {
        node.name + " has the only copy of these volumes: " + names.join(", "),
        "The cluster loses what no backup has. To keep them, " +
            QString(node.state == Node::State::Lost ? "start the node and " : "") +
            "run `qdctl node drain " + node.name + "` first."};
}

void removeConfirmedNode(Invocation &run, const Node &node)
{
    run.then(run.api().nodeRemove(node.id), [&run, node] {
        run.then(session::awaitDisconnection(run.client(), node), [&run, node] {
            run.succeed(
                {{QStringLiteral("removed"), node.id}},
                QStringLiteral("removed %1").arg(visible(node.name)));
        });
    });
}

void remove(Invocation &run)
{
    const QString name = run.values().text(QStringLiteral("NODE"));
    withNode(run, name, [&run](const Node &node, const QList<Node> &) {
        run.settle(run.call(api::kVolumeList), [&run, node](const VolumeListing &volumes) {
            withSiteWarnings(
                run, node, session::Departure::Whole,
                [&run, node, volumes](const QStringList &sites) {
                    if (!confirmLosses(
                            run, sites + lossesOfRemoval(node, volumes), "Remove the node?"))
                        return run.fail({code::cancelled, "Cancelled"});
                    removeConfirmedNode(run, node);
                });
        });
    });
}

} // namespace

QD_COMMAND(90)
Applet nodeRemoveApplet()
{
    Applet applet;
    applet.words = QStringList{"node", "remove"};
    applet.summary = "Permanently remove a node from the cluster.";
    applet.details =
        "The node's agent stops its units and pods and exits. To add the node again, run\n"
        "a new join command on it, which keeps its volumes and its images. The request is\n"
        "rejected if the remaining reachable members would not form a quorum. If the leader is\n"
        "removed, another member takes over. Volumes and sites that depend on the node are\n"
        "listed first, and at a shell prompt you are asked to confirm.";
    applet.options = {{"yes", {}, "do not ask for confirmation", QLatin1Char('y')}};
    applet.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    applet.examples = QStringList{"qdctl node remove node-3"};
    applet.exits =
        QStringList{"1 the node does not exist, quorum would be lost, or the request failed"};
    applet.run = remove;
    return applet;
}

} // namespace qd::cli
