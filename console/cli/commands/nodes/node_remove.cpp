// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"
#include "console/client/api/membership_waits.h"

namespace qd::cli {
namespace {

void remove(Invocation &run)
{
    const QString name = run.values().text(QStringLiteral("NODE"));
    withNode(run, name, [&run](const Node &node, const QList<Node> &) {
        run.then(run.api().nodeRemove(node.id), [&run, node] {
            run.then(session::awaitDisconnection(run.client(), node), [&run, node] {
                run.succeed(
                    {{QStringLiteral("removed"), node.id}},
                    QStringLiteral("removed %1").arg(visible(node.name)));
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
        "`quarterdeckd reset --delete-data` on it and join with a new token. The request is\n"
        "rejected if the remaining reachable members would not form a quorum. If the leader is\n"
        "removed, another member takes over.";
    applet.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    applet.examples = QStringList{"qdctl node remove node-3"};
    applet.exits =
        QStringList{"1 the node does not exist, quorum would be lost, or the request failed"};
    applet.run = remove;
    return applet;
}

} // namespace qd::cli
