// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/quorum_watch.h"
#include "fake_client.h"
#include "tests/support/proof.h"

#include <QJsonArray>

using namespace qd;
using namespace qd::test;

namespace {

/// Connected to "n1", with a watch, as after openProfile().
class WatchedClient : public FakeClient {
public:
    WatchedClient()
    {
        session::QuorumWatch::attach(*this);
        QList<Node> nodes(2);
        for (int i = 0; i < 2; ++i) {
            nodes[i].id = nodes[i].name = s("n%1").arg(i + 1);
            nodes[i].state = Node::State::Ready;
        }
        answers.insert(s("node.list"), listAnswer(1, codec::listToCbor(nodes)));
    }
    // The fake's subscriptions refer to its members, so the watch must go first.
    ~WatchedClient() override { delete session::QuorumWatch::of(*this); }

    QCborMap welcome() const override { return {{s("node"), QCborMap{{s("id"), s("n1")}}}}; }
    void report(const QuorumStatus &status)
    {
        Q_EMIT live.value(s("quorum"))->reset({codec::toCbor(status)});
    }
};

RaftStatus member(const char *name, Node::Role role, qint64 index)
{
    RaftStatus status;
    status.nodeId = status.nodeName = status.raftId = s(name);
    status.role = role;
    status.lastIndex = status.commitIndex = status.appliedIndex = index;
    return status;
}

QJsonValue fieldOf(const Shell &shell, int row, const char *name)
{
    return shell.json().value(s("items")).toArray().at(row).toObject().value(s(name));
}

const QuorumStatus kNoQuorum{s("n1"), s("n1"), false, 12, 3, 1, {}};
const QByteArray kGreen = "\x1b[32m";

} // namespace

class TestCliStaleness : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void currentStateIsNotMarked()
    {
        const auto client = std::make_shared<WatchedClient>();
        client->report({});
        Shell shell(client, true);
        QCOMPARE(shell.run(words("node list")), 0);
        QVERIFY(shell.out.contains(kGreen));
        QCOMPARE(shell.err, QByteArray());
    }

    void aCommandWaitsForTheReportAndWarns()
    {
        const auto client = std::make_shared<WatchedClient>();
        Shell shell(client, true);
        shell.start(words("node list"));
        QVERIFY(client->asked.isEmpty());
        client->report(kNoQuorum);
        QCOMPARE(shell.await(), 0);
        QCOMPARE(
            shell.err,
            QByteArray(
                "qdctl: No quorum: n1 reaches 1 of 3 voters. The last known "
                "state is at least 12 s old. On a voter, run `quarterdeckd reconnect HOST...` if "
                "the others have moved, or `quarterdeckd recover` if they are lost for good.\n"));
        QVERIFY(shell.out.contains("Ready (last known 12 s ago)"));
        QVERIFY(!shell.out.contains(kGreen));
    }

    void onlyTheRowsOfASilentNodeAreMarked()
    {
        const auto client = std::make_shared<WatchedClient>();
        client->report({s("n1"), s("n1"), true, 0, 3, 2, {{s("n2"), 4}}});
        Shell shell(client);
        QCOMPARE(shell.run(words("node list --json")), 0);
        QVERIFY(!shell.json().contains(s("stale")));
        QVERIFY(fieldOf(shell, 0, "stale").isUndefined());
        QCOMPARE(fieldOf(shell, 1, "state"), QJsonValue(s("Ready")));
        QCOMPARE(fieldOf(shell, 1, "stale"), QJsonValue(true));
        QCOMPARE(fieldOf(shell, 1, "staleReason"), QJsonValue(s("node unreachable")));
        QCOMPARE(fieldOf(shell, 1, "staleSeconds"), QJsonValue(4));
    }

    void raftStatusHasOneLeaderThatNoFollowerIsAheadOf()
    {
        RaftStatus crashed = member("n1", Node::Role::Leader, 30);
        crashed.reachable = false;
        RaftStatus leader = member("n2", Node::Role::Leader, 50);
        RaftPeer peer;
        peer.raftId = s("n3");
        peer.matchIndex = 48;
        leader.peers = {peer};
        const QList<RaftStatus> rows{crashed, leader, member("n3", Node::Role::Follower, 52)};
        const auto client = std::make_shared<FakeClient>();
        client->answers.insert(s("raft.status"), listAnswer(1, codec::listToCbor(rows)));
        Shell shell(client);
        QCOMPARE(shell.run(words("raft status --json")), 0);
        QCOMPARE(fieldOf(shell, 0, "role"), QJsonValue(s("None")));
        QCOMPARE(fieldOf(shell, 0, "lag"), QJsonValue(20));
        QCOMPARE(fieldOf(shell, 1, "lag"), QJsonValue(0));
        QCOMPARE(fieldOf(shell, 2, "lag"), QJsonValue(2));
        QCOMPARE(fieldOf(shell, 2, "lastIndex"), QJsonValue(50));
    }
};

QD_TEST_MAIN(TestCliStaleness)
#include "tst_cli_staleness.moc"
