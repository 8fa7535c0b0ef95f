// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/model/quorum_tracker.h"
#include "tests/support/proof.h"

#include <QTest>

using namespace qd;

namespace {

/// Members "a", "b" and "c", all following "b".
QList<RaftStatus> healthy()
{
    QList<RaftStatus> members;
    for (const char *id : {"a", "b", "c"}) {
        RaftStatus member;
        member.nodeId = member.raftId = QString::fromLatin1(id);
        member.role = Node::Role::Follower;
        member.leader = QStringLiteral("b");
        members.append(member);
    }
    members[1].role = Node::Role::Leader;
    return members;
}

/// "a" has no leader, and reaches this many of the other two members.
QList<RaftStatus> leaderless(int reachable)
{
    QList<RaftStatus> members = healthy();
    members[0].leader.clear();
    members[1].reachable = reachable >= 2;
    members[2].reachable = reachable >= 1;
    return members;
}

const QString kSelf = QStringLiteral("a");

} // namespace

class TestQuorumTracker : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theStatusOfAHealthyClusterDoesNotChange()
    {
        QuorumTracker tracker;
        const QuorumStatus first = tracker.update(healthy(), kSelf, 0);
        QVERIFY(first.quorum && first.silentNodes.isEmpty());
        QCOMPARE(tracker.update(healthy(), kSelf, 60'000), first);
    }

    void onlyALongElectionIsALossOfQuorum()
    {
        QuorumTracker tracker;
        tracker.update(healthy(), kSelf, 0);
        QVERIFY(tracker.update(leaderless(1), kSelf, 4'000).quorum);
        QVERIFY(!tracker.update(leaderless(1), kSelf, 5'000).quorum);
    }

    void aMinorityHasNoQuorumUntilThereIsALeader()
    {
        QuorumTracker tracker;
        tracker.update(healthy(), kSelf, 10'000);
        QVERIFY(tracker.update(leaderless(0), kSelf, 11'000).quorum);
        const QuorumStatus lost = tracker.update(leaderless(0), kSelf, 12'000);
        QVERIFY(!lost.quorum);
        QCOMPARE(lost.staleSeconds, 2);
        QCOMPARE(lost.reachableVoters, 1);
        QVERIFY(!tracker.update(leaderless(2), kSelf, 13'000).quorum);
        QVERIFY(tracker.update(healthy(), kSelf, 14'000).quorum);
    }

    void aNodeThatStartsAloneHasNoQuorum()
    {
        QVERIFY(!QuorumTracker().update(leaderless(0), kSelf, 0).quorum);
    }

    void learnersDoNotCount()
    {
        QList<RaftStatus> members = leaderless(1);
        members[2].role = Node::Role::Learner;
        const QuorumStatus status = QuorumTracker().update(members, kSelf, 0);
        QCOMPARE(status.voters, 2);
        QVERIFY(!status.quorum);
    }

    void aMemberThatTheLeaderDoesNotHearIsSilent()
    {
        QList<RaftStatus> members = healthy();
        RaftPeer peer;
        peer.raftId = QStringLiteral("c");
        members[1].peers = {peer};
        QuorumTracker tracker;
        tracker.update(members, kSelf, 1'000);
        const QList<SilentNode> expected{{QStringLiteral("c"), 3}};
        QCOMPARE(tracker.update(members, kSelf, 4'000).silentNodes, expected);
        QVERIFY(tracker.update(healthy(), kSelf, 5'000).silentNodes.isEmpty());
    }

    void formerLeadersLoseTheirRole()
    {
        QList<RaftStatus> members = healthy();
        for (RaftStatus &member : members)
            member.role = Node::Role::Leader;
        members[0].reachable = false;
        members[2].term = 1;
        members = withOneLeader(members);
        QCOMPARE(members[0].role, Node::Role::None);
        QCOMPARE(members[1].role, Node::Role::Follower);
        QCOMPARE(members[2].role, Node::Role::Leader);
    }
};

QD_TEST_MAIN(TestQuorumTracker)
#include "tst_quorum_tracker.moc"
