// SPDX-License-Identifier: GPL-3.0-or-later
// Renewals without a log entry: they write nothing, and never let a key expire early.
#include "agent/store/client/requests.h"
#include "tests/simulation/stories.h"

#include <QLoggingCategory>
#include <QTest>

using namespace qd;
using namespace qd::sim;
using raft::NodeId;

namespace {

constexpr qint64 kSecond = 1'000'000;
constexpr qint64 kTtl = 12;
const QString kKey = QStringLiteral("/_coreos.com/fleet/machines/a/object");
const QString kOther = QStringLiteral("/_coreos.com/fleet/states/u/a");

/// Keeps two keys alive with one request, as a node does for its unit states.
class Owner {
public:
    explicit Owner(Cluster &cluster)
        : m_cluster(cluster)
    {
    }

    bool create()
    {
        int created = 0;
        for (const QString &key : {kKey, kOther})
            send(*m_cluster.leader(), store::putRequest(key, key.toUtf8(), kTtl), [&] {
                ++created;
            });
        return m_cluster.runUntil([&] { return created == 2; }, patience(m_cluster));
    }
    void renew(NodeId through, const QByteArray &value = kKey.toUtf8())
    {
        store::WriteRequest request = store::putRequest(kKey, {}, kTtl);
        request.refresh = request.keepAlive = true;
        request.prevValue = value;
        if (value == kKey.toUtf8())
            request.renews = QStringList{kOther};
        send(m_cluster.node(through), request, [this, sentUs = m_cluster.scheduler().nowUs()] {
            promisedUs = std::max(promisedUs, sentUs + kTtl * kSecond);
            ++renewals;
        });
    }
    void renewFor(qint64 seconds)
    {
        for (qint64 i = 0; i < seconds / 4; ++i) {
            renew(NodeId(i % m_cluster.size() + 1));
            m_cluster.run(4 * kSecond);
        }
    }

    qint64 promisedUs = 0;
    int renewals = 0;

private:
    static void
    send(SimNode &node, const store::WriteRequest &request, const std::function<void()> &granted)
    {
        if (!node.isUp())
            return;
        node.act([&] {
            node.replica().write(request, 5'000, [granted](const Result<store::Event> &event) {
                if (event)
                    granted();
            });
        });
    }

    Cluster &m_cluster;
};

/// The number of running members that have the key.
int holders(Cluster &cluster, const QString &key)
{
    int count = 0;
    for (NodeId id = 1; id <= NodeId(cluster.size()); ++id)
        count += cluster.node(id).isUp() && cluster.node(id).machine().get({.key = key}) ? 1 : 0;
    return count;
}

/// Crashes, restarts or isolates a member, or heals everything.
void disturb(Cluster &cluster)
{
    const NodeId leader = cluster.leader() != nullptr ? cluster.leader()->id() : 1;
    const NodeId victim = cluster.random().next() % 2 ? leader : cluster.random().next() % 3 + 1;
    const quint64 action = cluster.random().next() % 8;
    if (action == 0 && cluster.node(victim).isUp())
        cluster.crash(victim);
    else if (action == 1)
        cluster.isolate(victim);
    else if (action == 2 && cluster.leader() != nullptr)
        cluster.leader()->act(
            [&] { cluster.leader()->replica().transferLeadership(raft::kNobody, [](auto &&) {}); });
    if (action < 4)
        return;
    cluster.healNetwork();
    for (NodeId id = 1; id <= 3; ++id) {
        if (!cluster.node(id).isUp())
            cluster.start(id);
    }
}

} // namespace

class TestKeepAlive : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void initTestCase() { QLoggingCategory::setFilterRules(QStringLiteral("qd.*=false")); }

    void anIdleClusterHardlyWrites()
    {
        Cluster cluster({.seed = 1});
        Owner owner(cluster);
        QVERIFY(settle(cluster) && owner.create());
        owner.renewFor(8);
        const raft::Index before = cluster.leader()->replica().applied();
        owner.renewFor(4'800); // longer than a reservation
        QCOMPARE(owner.renewals, 1'202);
        QVERIFY(cluster.leader()->replica().applied() - before < 40);
        for (NodeId id = 1; id <= 3; ++id) {
            const auto shown = cluster.node(id).machine().get({.key = kOther});
            QVERIFY(shown && qAbs(*shown->node.ttl - (kTtl - 4)) <= 1);
        }
    }

    void theKeysExpireOnTimeWithoutRenewals()
    {
        Cluster cluster({.seed = 2});
        Owner owner(cluster);
        QVERIFY(settle(cluster) && owner.create());
        owner.renewFor(40);
        owner.renew(1, "another owner");
        cluster.run(owner.promisedUs - cluster.scheduler().nowUs());
        QCOMPARE(holders(cluster, kKey) + holders(cluster, kOther), 6);
        cluster.run(kSecond);
        QCOMPARE(holders(cluster, kKey) + holders(cluster, kOther), 0);
        owner.renewFor(4);
        QCOMPARE(owner.renewals, 10);
    }

    void aRestartOfAllMembersKeepsTheRealTtl()
    {
        Cluster cluster({.seed = 3, .snapshotEvery = 5});
        Owner owner(cluster);
        QVERIFY(settle(cluster) && owner.create());
        owner.renewFor(1'800);
        for (NodeId id = 1; id <= 3; ++id)
            cluster.crash(id);
        for (NodeId id = 1; id <= 3; ++id)
            cluster.start(id);
        QVERIFY(agreeSoon(cluster));
        cluster.run((kTtl - 1) * kSecond);
        QCOMPARE(holders(cluster, kKey), 3);
        cluster.run(3 * kSecond);
        QCOMPARE(holders(cluster, kKey), 0);
    }

    void renewalsNeedNoEntryWhileAMemberIsDown()
    {
        Cluster cluster({.seed = 4});
        Owner owner(cluster);
        QVERIFY(settle(cluster) && owner.create());
        owner.renewFor(20);
        SimNode &leader = *cluster.leader();
        const NodeId down = leader.id() % 3 + 1;
        cluster.crash(down);
        const raft::Index before = leader.replica().applied();
        for (int i = 0; i < 20; ++i) {
            owner.renew(leader.id());
            cluster.run(4 * kSecond);
        }
        QCOMPARE(owner.renewals, 25);
        QVERIFY(leader.replica().applied() - before < 5);
        cluster.start(down);
        cluster.run(owner.promisedUs - cluster.scheduler().nowUs());
        QCOMPARE(holders(cluster, kKey), 3);
        cluster.run(2 * kSecond);
        QCOMPARE(holders(cluster, kKey), 0);
    }

    void anOrdinaryTtlCountsDownBetweenEntries()
    {
        Cluster cluster({.seed = 5});
        QVERIFY(settle(cluster));
        SimNode &leader = *cluster.leader();
        leader.act([&] {
            leader.replica().write(store::putRequest("/t", "v", 600), 5'000, [](auto &&) {});
        });
        for (int left = 590; left > 0; left -= 10) {
            cluster.run(10 * kSecond);
            const auto shown = cluster.node(leader.id() % 3 + 1).machine().get({.key = "/t"});
            QVERIFY(shown && qAbs(*shown->node.ttl - left) <= 1);
        }
        cluster.run(11 * kSecond);
        QCOMPARE(holders(cluster, "/t"), 0);
    }

    void noFaultExpiresAKeyEarly()
    {
        for (quint64 seed = 1; seed <= 40; ++seed) {
            Cluster cluster({.seed = seed});
            Owner owner(cluster);
            QVERIFY(settle(cluster) && owner.create());
            owner.renewFor(60);
            cluster.setWeather({.lossPerMille = 20, .duplicatesPerMille = 20});
            // Only a member that has seen the last write can have lost the key.
            const auto isGone = [&] {
                SimNode *const leader = cluster.leader();
                return leader != nullptr && leader->machine().index() > 22 &&
                       !leader->machine().get({.key = kKey});
            };
            for (int step = 0; step < 40 && !isGone(); ++step) {
                owner.renew(cluster.random().next() % 3 + 1);
                cluster.runUntil(isGone, qint64(cluster.random().next() % (3 * kSecond)));
                disturb(cluster);
            }
            cluster.healNetwork();
            for (NodeId id = 1; id <= 3; ++id) {
                if (!cluster.node(id).isUp())
                    cluster.start(id);
            }
            QVERIFY2(
                cluster.runUntil(isGone, 3 * kTtl * kSecond), qPrintable(QString::number(seed)));
            QVERIFY2(
                cluster.scheduler().nowUs() >= owner.promisedUs, qPrintable(QString::number(seed)));
            QVERIFY(agreeSoon(cluster));
        }
    }

    void framesSurviveEncodingAndAreNoStateHash()
    {
        SeededRandom random(1);
        for (int i = 0; i < 200; ++i) {
            store::RenewalFrame frame{qint64(random.next() % store::kEndOfTimeUs)};
            for (quint64 left = random.next() % 4; left > 0; --left)
                frame.renewals.push_back(
                    {random.next(), random.next(), QStringList(qsizetype(left), kKey)});
            const QByteArray bytes = encode(frame);
            QVERIFY(store::decodeRenewalFrame(bytes) == frame);
            QVERIFY(!store::decodeRenewalFrame(bytes.chopped(1)));
            QVERIFY(!store::decodeStateHash(bytes));
        }
    }
};

QTEST_GUILESS_MAIN(TestKeepAlive)
#include "tst_keep_alive.moc"
