// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/named_node.h"

namespace qd::cli {
namespace {

void tell(Invocation &run, const Node &leader)
{
    run.succeed(
        {{QStringLiteral("leader"), leader.id}},
        QStringLiteral("%1 is now the leader").arg(visible(leader.name)));
}

void transfer(Invocation &run)
{
    const QString name = run.values().text(QStringLiteral("NODE"));
    withNode(run, name, [&run](const Node &node, const QList<Node> &all) {
        run.then(run.api().raftTransfer(node.id), [&run, node, all](const QString &id) {
            const auto leader = std::find_if(
                all.begin(), all.end(), [&id](const Node &other) { return other.id == id; });
            tell(run, leader == all.end() ? node : *leader);
        });
    });
}

} // namespace

QD_COMMAND(160)
Applet raftTransferApplet()
{
    Applet applet;
    applet.words = QStringList{"raft", "transfer"};
    applet.summary = "Transfer leadership to another node.";
    applet.details =
        "The leader brings the node's log up to date, then asks it to take over without waiting\n"
        "for an election timeout. Writes pause for a few milliseconds. If the node does not\n"
        "take over in time, the current leader remains.";
    applet.arguments = {{"NODE", "node name or ID, as shown by `qdctl node list`"}};
    applet.examples = QStringList{"qdctl raft transfer node-2"};
    applet.exits =
        QStringList{"1 the node does not exist, cannot become leader, or did not take over"};
    applet.run = transfer;
    return applet;
}

} // namespace qd::cli
