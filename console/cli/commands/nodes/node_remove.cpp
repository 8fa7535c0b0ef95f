// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/confirm.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/workload_output.h"
#include "console/client/api/membership_waits.h"
#include "shared/protocol/api/methods/cluster.h"

namespace qd::cli {
namespace {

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
        withSiteWarnings(
            run, node, session::Departure::WithConsent,
            [&run, node](const QStringList &interrupted) {
                if (!run.json())
                    printWarnings(run.out(), interrupted);
                withConsent(
                    run, api::kNodeRemove.name, api::toMap(api::NodeId{node.id}),
                    "Remove the node?", [&run, node] { removeConfirmedNode(run, node); });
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
        "removed, another member takes over. If the node has the only copy of a volume, or a\n"
        "site would stay down without it, the removal needs your consent.";
    applet.options = {consentOption()};
    applet.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    applet.examples = QStringList{"qdctl node remove node-3"};
    applet.exits =
        QStringList{"1 the node does not exist, quorum would be lost, or the request failed"};
    applet.run = remove;
    return applet;
}

} // namespace qd::cli
