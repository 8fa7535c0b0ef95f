// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/disruption_budget.h"
#include "shared/base/random.h"
#include "tests/unit/kube/scheduling/scheduled_cluster.h"

using namespace qd;
using namespace qd::kube;
using namespace qd::test;

namespace {

struct PreemptingCluster : ScheduledCluster {
    explicit PreemptingCluster(const QStringList &nodes)
    {
        for (const QString &name : nodes)
            addNode(name, {{"host", name}});
    }
    void setMigrated(bool isMigrated)
    {
        QJsonObject ns = looseJson("'metadata': {'name': 'kube-system'}");
        if (isMigrated)
            upgrade::recordMigration(ns, {0, {}});
        put(Kind::Namespace, ns);
    }
    void
    add(const QString &name, int priority, int milli, const QString &node = {},
        const QString &more = {})
    {
        addPod(
            name,
            QString("'priority': %1, 'nodeName': '%2', ").arg(priority).arg(node) + more +
                requesting(QString("'cpu': '%1m'").arg(milli)),
            name);
    }
    void terminate(const Key &key) { set(key, "metadata.deletionTimestamp", formatTime(0)); }
    /// Returns the names of the victims, which stay terminating.
    QString preempt()
    {
        QStringList names;
        while (const auto decision = decide()) {
            store(*decision);
            if (!decision->preemption)
                continue;
            for (const ObjectPtr &victim : decision->preemption->victims) {
                outranked &= integerAt(victim->json, "spec.priority") <
                             integerAt(decision->pod->json, "spec.priority");
                terminate(victim->key);
                names.append(victim->key.name);
            }
            queue->endPreemption();
        }
        names.sort();
        return names.join(u' ');
    }
    QString nominationOf(const QString &name) const
    {
        return stringAt(pod(name)->json, "status.nominatedNodeName");
    }
    void changeLeader()
    {
        queue.emplace(ledger, state);
        for (const ObjectPtr &pending : state.podsOnNode({}))
            queue->add(pending);
    }

    bool outranked = true; ///< every victim was, by its preemptor
};

} // namespace

class TestPreemption : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void theLeastImportantPodsGoAndTheirRoomIsKept()
    {
        PreemptingCluster cluster({"a", "b"});
        cluster.add("medium", 5, 2000, "a");
        cluster.add("first", 1, 500, "b");
        cluster.add("second", 2, 500, "b");
        cluster.add("spared", 3, 1000, "b");
        cluster.add("high", 9, 1000);
        QCOMPARE(cluster.preempt(), "first second");
        QCOMPARE(cluster.nominationOf("high"), "b");
        cluster.remove(cluster.podKey("first"));
        cluster.add("replacement", 1, 500);
        QCOMPARE(cluster.preempt(), "");
        QCOMPARE(cluster.pod("replacement")->nodeName, "");
        cluster.remove(cluster.podKey("second"));
        QCOMPARE(cluster.outcomeOf("high"), "b");
        QCOMPARE(cluster.nominationOf("high"), "");
    }

    void nothingGoesInVainOrAgainstAPolicy()
    {
        PreemptingCluster cluster({"a"});
        cluster.add("low", 1, 1000, "a");
        cluster.add("static-pod", 0, 1000, "a");
        cluster.add("equal", 1, 1000);
        cluster.add("large", 9, 1500);
        cluster.add("polite", 8, 1000, {}, "'preemptionPolicy': 'Never', ");
        QCOMPARE(cluster.preempt(), "");
        cluster.setMigrated(false);
        cluster.add("high", 9, 1000);
        QVERIFY(cluster.outcomeOf("high").contains("Preemption waits for the upgrade"));
        cluster.setMigrated(true);
        QCOMPARE(cluster.preempt(), "low");
    }

    void aBudgetIsViolatedOnlyAsALastResort()
    {
        PreemptingCluster cluster({"a", "b"});
        cluster.put(
            kinds::kDisruptionBudget,
            looseJson("'metadata': {'namespace': 'default', 'name': 'db'}, 'spec': {"
                      "'minAvailable': 1, 'selector': {'matchLabels': {'app': 'db'}}}"));
        cluster.add("db", 1, 2000, "a");
        cluster.add("medium", 5, 2000, "b");
        cluster.add("one", 9, 2000);
        QCOMPARE(cluster.preempt(), "medium");
        cluster.add("two", 9, 2000);
        QCOMPARE(cluster.preempt(), "db");
    }

    void aPodIsPreemptedOnceItsBindIsStored()
    {
        PreemptingCluster cluster({"a"});
        cluster.add("low", 1, 2000);
        const auto bind = cluster.decide().value();
        cluster.add("high", 9, 2000);
        QCOMPARE(cluster.preempt(), "");
        cluster.store(bind);
        QCOMPARE(cluster.preempt(), "low");
    }

    void antiAffinityChoosesTheVictim()
    {
        PreemptingCluster cluster({"a"});
        cluster.add("bystander", 1, 0, "a");
        cluster.add("rival", 2, 0, "a");
        cluster.add(
            "high", 9, 0, {},
            "'affinity': {'podAntiAffinity': {'requiredDuringSchedulingIgnoredDuringExecution': "
            "[{'topologyKey': 'host', 'labelSelector': {'matchLabels': {'app': 'rival'}}}]}}, ");
        QCOMPARE(cluster.preempt(), "rival");
    }

    void aNewLeaderContinuesAndAHigherPodTakesOver()
    {
        PreemptingCluster cluster({"a"});
        cluster.add("one", 1, 1000, "a");
        cluster.add("two", 1, 1000, "a");
        cluster.add("high", 5, 2000);
        cluster.store(cluster.decide().value());
        cluster.terminate(cluster.podKey("one"));
        cluster.changeLeader();
        QCOMPARE(cluster.preempt(), "two");
        cluster.add("higher", 9, 2000);
        QCOMPARE(cluster.preempt(), "");
        QCOMPARE(cluster.nominationOf("higher"), "a");
        QCOMPARE(cluster.nominationOf("high"), "");
    }

    void randomArrivalsLeaveNoPodBehindLowerOnes()
    {
        const QStringList nodes{"a", "b", "c"};
        for (quint64 seed = 1; seed <= 30; ++seed) {
            SeededRandom random(seed);
            PreemptingCluster cluster(nodes);
            QStringList stopping;
            for (int step = 0; step < 30 || !stopping.isEmpty(); ++step) {
                if (step < 30)
                    cluster.add(
                        QString::number(step), int(random.below(5)),
                        250 * int(1 + random.below(6)));
                if (!stopping.isEmpty() && random.below(2) == 0)
                    cluster.remove(cluster.podKey(stopping.takeFirst()));
                if (random.below(8) == 0)
                    cluster.changeLeader();
                stopping += cluster.preempt().split(u' ', Qt::SkipEmptyParts);
            }
            QVERIFY(cluster.outranked);
            const auto cpuOf = [](const ObjectPtr &pod) {
                return scheduling::Footprint::of(pod->json).requests.cpu;
            };
            for (const QString &node : nodes) {
                const auto usedFrom = [&](qint64 priority) {
                    qint64 sum = 0;
                    for (const ObjectPtr &pod : cluster.state.podsOnNode(node))
                        sum += integerAt(pod->json, "spec.priority") >= priority ? cpuOf(pod) : 0;
                    return sum;
                };
                QVERIFY(usedFrom(0) <= 2000);
                QCOMPARE(cluster.ledger.podRequestsOn(node).cpu, usedFrom(0));
                for (const ObjectPtr &pod : cluster.state.podsOnNode({}))
                    QVERIFY(usedFrom(integerAt(pod->json, "spec.priority")) + cpuOf(pod) > 2000);
            }
        }
    }
};

QD_TEST_MAIN(TestPreemption)
#include "tst_preemption.moc"
