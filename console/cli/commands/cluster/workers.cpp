// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/raft/raft_promote.h"
#include "console/cli/core/named_node.h"
#include "console/cli/core/table.h"
#include "console/client/api/membership_waits.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/worker_membership.h"

namespace qd::cli {
namespace {

void demoteVoter(Invocation &run, const Node &node, qint64 started)
{
    run.then(run.call(api::kNodeDemote, {node.id}), [&run, node, started] {
        run.out().note(
            QStringLiteral("%1 has held the CA's key, which may survive on its disk. To make that "
                           "key worthless, run `qdctl access rotate-ca`.")
                .arg(visible(node.name)));
        run.then(session::awaitWorker(run.client(), node, started), [&run, node] {
            run.succeed(
                {{"demoted", node.id}},
                QStringLiteral("%1 is now a worker").arg(visible(node.name)));
        });
    });
}

void demoteNode(Invocation &run)
{
    withNode(run, run.values().text("NODE"), [&run](const Node &node, const QList<Node> &) {
        // If the node does not respond, the demotion reports that.
        run.settle(
            run.call(api::kAgentAbout, {}, {.node = node.id}),
            [&run, node](const Result<api::AgentInfo> &about) {
                demoteVoter(run, node, about ? about->started : 0);
            });
    });
}

void printWorkerTokens(Invocation &run, const QList<api::WorkerToken> &tokens)
{
    const auto time = [](const QDateTime &at) {
        return at.isValid() ? at.toLocalTime().toString(QStringLiteral("yyyy-MM-dd HH:mm"))
                            : QStringLiteral("never");
    };
    Table table({"ID", "STATE", "CREATED", "EXPIRES", "LABEL"});
    for (const api::WorkerToken &token : tokens)
        table.add(
            {token.id, QString::fromLatin1(token.valid ? "valid" : "CA replaced"),
             time(token.created), time(token.expires), token.name});
    table.print(run.out());
}

} // namespace

QD_COMMAND(110)
QList<Applet> workerApplets()
{
    Applet promote = raftPromoteApplet();
    promote.words = QStringList{"node", "promote"};
    promote.summary = "Promote a worker or a learner to a voter.";
    promote.details =
        "A worker receives the CA's key, restarts its agent as a learner, and votes once it has\n"
        "caught up; the command returns then. Its workloads keep running. For a learner, this is\n"
        "`qdctl raft promote`.";
    promote.examples = QStringList{"qdctl node promote node-4"};

    Applet demote;
    demote.words = QStringList{"node", "demote"};
    demote.summary = "Demote a voter to a worker.";
    demote.details =
        "The node leaves Raft, deletes its log and the CA's key, and restarts its agent as a\n"
        "worker; the command returns then. Its workloads keep running. The node must be up.";
    demote.arguments = promote.arguments;
    demote.examples = QStringList{"qdctl node demote node-3"};
    demote.exits = QStringList{
        "1 the node is not a voter, is down, or quorum would be lost",
        "3 it was demoted, but does not respond after 60 s"};
    demote.run = demoteNode;

    Applet list;
    list.words = QStringList{"token", "list"};
    list.summary = "List the reusable join tokens.";
    list.details = "Create one with `qdctl cluster token --kind worker`. Secrets are not stored.";
    list.examples = QStringList{"qdctl token list"};
    list.run = [](Invocation &run) {
        run.then(run.call(api::kTokenList), [&run](const auto &tokens) {
            if (run.json())
                run.out().json(api::toMap(tokens).toJsonObject());
            else
                printWorkerTokens(run, tokens.items);
            run.finish();
        });
    };

    Applet revoke;
    revoke.words = QStringList{"token", "revoke"};
    revoke.summary = "Revoke a token or an unused invitation.";
    revoke.details = "Nodes that have joined with it stay in the cluster.";
    revoke.arguments = {{"ID", "token ID, as shown by `qdctl access tokens`"}};
    revoke.examples = QStringList{"qdctl token revoke 3f9a1c07b2d4"};
    revoke.run = [](Invocation &run) {
        const QString id = run.values().text("ID");
        if (id.startsWith(u"qd1.")) // the audit log would record the secret
            return run.wrongUsage("Give the token's ID from `qdctl token list`, not the token.");
        run.then(run.call(api::kTokenRevoke, {id}), [&run, id] {
            run.succeed({{"revoked", id}}, QStringLiteral("revoked %1").arg(visible(id)));
        });
    };
    return {promote, demote, list, revoke};
}

} // namespace qd::cli
