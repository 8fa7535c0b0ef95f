// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/raft/raft_promote.h"

#include "console/cli/core/named_node.h"
#include "console/client/api/membership_waits.h"

namespace qd::cli {
namespace {

void promote(Invocation &run)
{
    const QString name = run.values().text(QStringLiteral("NODE"));
    withNode(run, name, [&run](const Node &node, const QList<Node> &) {
        run.then(run.api().raftPromote(node.id), [&run, node] {
            run.then(session::awaitVoter(run.client(), node), [&run, node] {
                run.succeed(
                    {{QStringLiteral("promoted"), node.id}},
                    QStringLiteral("%1 is now a voter").arg(visible(node.name)));
            });
        });
    });
}

} // namespace

QD_COMMAND(150)
Applet raftPromoteApplet()
{
    Applet applet;
    applet.words = QStringList{"raft", "promote"};
    applet.summary = "Promote a learner to a voter.";
    applet.details =
        "A new node joins as a learner and is promoted automatically when it has caught up. Use\n"
        "this command if a high write rate or a slow link keeps it slightly behind. The request\n"
        "is rejected if the learner is unresponsive, is receiving a snapshot, or is more than\n"
        "10,000 entries behind.";
    applet.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    applet.examples = QStringList{"qdctl raft promote node-4"};
    applet.exits = QStringList{
        "1 the node does not exist, is already a voter, or is too far behind",
        "3 it does not vote after 60 s; the promotion continues"};
    applet.run = promote;
    return applet;
}

} // namespace qd::cli
