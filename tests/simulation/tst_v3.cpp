// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/local_kv.h"
#include "tests/simulation/run.h"
#include "tests/simulation/stories.h"
#include "tests/support/proof.h"

#include <QHashSeed>
#include <QLoggingCategory>

using namespace qd;
using namespace qd::sim;

namespace {

Result<kv::Response> executeOn(Cluster &cluster, raft::NodeId id, const kv::Request &request)
{
    std::optional<Result<kv::Response>> response;
    SimNode &node = cluster.node(id);
    node.act([&] {
        store::LocalKv(node.replica()).execute(request, [&](const auto &result) {
            response = result;
        });
    });
    require(cluster.runUntil([&] { return response.has_value(); }, 10'000'000), "it responds");
    return *response;
}

kv::Status v3StatusOf(Cluster &cluster, raft::NodeId id)
{
    return cluster.node(id).replica().v3Status();
}

} // namespace

class TestV3 : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void initTestCase()
    {
        QHashSeed::setDeterministicGlobalSeed();
        QLoggingCategory::setFilterRules(QStringLiteral("qd.*=false"));
    }
    void randomHistoriesAreLinearizable()
    {
        quint64 revisions = 0;
        for (quint64 seed = kFirstV3Seed; seed < kFirstV3Seed + 120; ++seed) {
            if (!usesV3(seed))
                continue;
            const Outcome outcome = runSeed(seed);
            QVERIFY2(
                outcome.violation.isEmpty(),
                qPrintable(QString::number(seed) + ": " + outcome.violation));
            QCOMPARE(outcome.undecided, 0U);
            revisions += outcome.v3Revisions;
        }
        qInfo() << revisions << "revisions";
        QVERIFY(revisions > 1'000);
    }
    void theFirstWriteNeedsOnlyAQuorum()
    {
        Cluster cluster({.seed = 1});
        QVERIFY(settle(cluster));
        const raft::NodeId down = cluster.leader()->id() % 3 + 1;
        const raft::NodeId follower = down % 3 + 1;
        cluster.crash(down);
        QVERIFY(executeOn(cluster, follower, kv::RangeRequest{"a"}));
        QVERIFY(executeOn(cluster, follower, kv::PutRequest{"a", "1"}));

        cluster.start(down);
        QVERIFY(executeOn(cluster, down, kv::RangeRequest{"a"}));
        QCOMPARE(v3StatusOf(cluster, down).keys, 1);
    }
    void aLinearizableReadWritesNoEntry()
    {
        Cluster cluster({.seed = 2});
        QVERIFY(settle(cluster));
        QVERIFY(executeOn(cluster, 1, kv::PutRequest{"a", "1"}));
        const raft::Index before = cluster.leader()->raft().log().lastIndex();
        const kv::TxnRequest readOnly{{}, {{.range = kv::RangeRequest{"a"}}}, {}};
        for (raft::NodeId id = 1; id <= 3; ++id)
            QVERIFY(
                executeOn(cluster, id, kv::RangeRequest{"a"}) && executeOn(cluster, id, readOnly));
        QCOMPARE(cluster.leader()->raft().log().lastIndex(), before);

        cluster.isolate(2);
        QVERIFY(!executeOn(cluster, 2, kv::RangeRequest{"a"}));
        QVERIFY(executeOn(cluster, 2, kv::RangeRequest{.key = "a", .serializable = true}));
    }
    void aLeaseKeepsItsDeadlineUnderANewLeader()
    {
        Cluster cluster({.seed = 3});
        QVERIFY(settle(cluster));
        const raft::NodeId old = cluster.leader()->id();
        const raft::NodeId other = old % 3 + 1;
        QVERIFY(executeOn(cluster, other, kv::LeaseGrantRequest{10, 7}));
        QVERIFY(executeOn(cluster, other, kv::PutRequest{"a", "1", 7}));
        cluster.run(3'000'000);
        cluster.crash(old);
        cluster.node(other).clock().jump(3'600'000'000);
        cluster.run(6'000'000);
        QCOMPARE(v3StatusOf(cluster, other).keys, 1);
        cluster.run(2'000'000);
        QCOMPARE(v3StatusOf(cluster, other).keys, 0);
    }
};

QD_TEST_MAIN(TestV3)
#include "tst_v3.moc"
