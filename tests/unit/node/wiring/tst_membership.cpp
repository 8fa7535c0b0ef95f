// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/member_rules.h"
#include "agent/cluster/membership/membership.h"
#include "tests/unit/store/replica/member_cluster.h"

using namespace qd;
using namespace qd::node;
using store::testing::Cluster;
using store::testing::Member;

class TestMembership : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void whoHasAMemberAddedFindsItAtOnce();
};

/// `etcdctl member add` lists the members as soon as it has its answer, and prints the newcomer's
/// --initial-cluster. The member that it asks hears of the change by the log, and of its success by
/// a call to the leader: here that is quicker.
void TestMembership::whoHasAMemberAddedFindsItAtOnce()
{
    Cluster cluster(3);
    QVERIFY(cluster.elected());
    cluster.turn();
    Member &leader = *cluster.leader();
    Member &asked = *cluster.follower();
    NodeIdentity identity;
    identity.self.id = asked.id;
    identity.peers = {MemberInfo{leader.id, QStringLiteral("the leader's machine")}};
    SeededRandom random(1);
    ClusterMembership members(identity, *asked.replica, random);

    const QList<Endpoint> place{{QStringLiteral("http"), QStringLiteral("10.0.0.4"), 2380}};
    bool isDecided = false;
    rpc::Answer answer;
    members.setCallNode(
        [&](const QString &, const QString &, const QCborMap &call, const rpc::Answer &done) {
            const raft::NodeId id = idFromText(call.value(QLatin1String("raftId")).toString());
            asked.up = false; // the other one is enough for a majority
            leader.replica->change(
                {{raft::MembershipChange::Kind::AddLearner, id, contextOf(reservation(id, place))}},
                [&](const Result<void> &changed) { isDecided = changed.has_value(); });
            answer = done;
        });
    std::optional<bool> isThere;
    members.reserve(place, [&](const Result<MemberInfo> &added) {
        isThere = added && hasId(members.known(), added->id);
    });
    QVERIFY(cluster.turnUntil([&] { return isDecided; }));
    asked.up = true;
    answer(QCborMap());
    QVERIFY(cluster.turnUntil([&] { return isThere.has_value(); }));
    QVERIFY(*isThere);
}

QD_TEST_MAIN(TestMembership)
#include "tst_membership.moc"
