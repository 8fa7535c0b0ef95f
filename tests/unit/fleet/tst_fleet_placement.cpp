// SPDX-License-Identifier: GPL-3.0-or-later
// Placement beyond fleet's own rules: what units use, what machines have, and which comes first.
#include "agent/fleet/engine/cluster_state.h"
#include "agent/fleet/engine/diagnosis.h"
#include "agent/fleet/engine/explain.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/engine_cluster.h"

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

constexpr qint64 kGiB = qint64(1) << 30;

/// Its machines have 4, 8 and 16 GiB and as many cores.
EngineCluster sizedCluster(Policy policy = Policy::Spread)
{
    EngineCluster out;
    out.view.policy = policy;
    qint64 size = 4;
    for (Machine &machine : out.view.machines) {
        machine.capacity = {size * kGiB, size * 1000};
        size *= 2;
    }
    return out;
}

/// What the engine sees of such a cluster; for as long as that stays as it is.
Snapshot snapshotOf(const EngineCluster &cluster)
{
    Snapshot out{cluster.view.machines, {}, cluster.view.policy};
    for (const PlannedUnit &unit : cluster.view.units) {
        if (!unit.target.isEmpty())
            out.placed[unit.target].insert(unit.name, unit.need);
    }
    return out;
}

} // namespace

class TestFleetPlacement : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aUnitSaysWhatItUses()
    {
        const QString name = QStringLiteral("web@1.service");
        const Requirements told = need(name, "Memory=1.5G\nCPU=50%\nWeight=3\nMaxPerNode=2\n");
        QCOMPARE(told.uses, (Resources{3 * kGiB / 2, 500}));
        QCOMPARE(told.weight, 3);
        QCOMPARE(told.maxPerNode, 2);
        QCOMPARE(need(name, "CPU=2\nMemory=64K\nMemory=1M\n").uses, (Resources{1 << 20, 2000}));
        QCOMPARE(need(name, "Global=true\nMaxPerNode=2\n").maxPerNode, 0);
    }

    void aNumberThatIsNoneKeepsTheUnitOut_data()
    {
        QTest::addColumn<QString>("line");
        for (const char *line :
             {"Memory=lots", "Memory=0", "Memory=-1G", "CPU=0", "CPU=two", "CPU=nan", "Weight=-1",
              "Weight=1.5", "MaxPerNode=few"})
            QTest::newRow(line) << QString::fromLatin1(line);
    }
    void aNumberThatIsNoneKeepsTheUnitOut()
    {
        QFETCH(QString, line);
        const QString text =
            QStringLiteral("[Service]\nExecStart=/bin/true\n[X-Fleet]\n%1\n").arg(line);
        const auto verdict = acceptable(QStringLiteral("a.service"), text);
        QVERIFY(!verdict);
        QCOMPARE(verdict.error().detail.value(QStringLiteral("line")), QStringLiteral("4"));
        QVERIFY(verdict.error().message.contains(line));
    }

    void itGoesWhereThereIsRoom()
    {
        EngineCluster cluster = sizedCluster();
        cluster.add(QStringLiteral("big.service"), "Memory=10G\n");
        cluster.add(QStringLiteral("bigger.service"), "Memory=10G\n");
        cluster.add(QStringLiteral("busy.service"), "CPU=7.5\n");
        cluster.settle();
        QCOMPARE(cluster.of(QStringLiteral("big.service")), kC);
        QCOMPARE(cluster.of(QStringLiteral("busy.service")), kB);
        QCOMPARE(cluster.of(QStringLiteral("bigger.service")), QString());
        QCOMPARE(
            cluster.reasons.value(QStringLiteral("bigger.service")),
            QStringLiteral("Unschedulable: no agents able to run job ("
                           "core-01: not enough memory: 10.0 GiB needed, 4.0 GiB of 4.0 GiB free; "
                           "core-02: not enough memory: 10.0 GiB needed, 8.0 GiB of 8.0 GiB free; "
                           "core-03: not enough memory: 10.0 GiB needed, 6.0 GiB of 16.0 GiB "
                           "free)."));
        // Who states nothing needs no room.
        for (int i = 0; i < 6; ++i)
            cluster.add(u(i));
        cluster.settle();
        QCOMPARE(
            QList<int>({cluster.load(kA), cluster.load(kB), cluster.load(kC)}),
            QList<int>({3, 3, 2}));
    }

    void whatHasAPlaceKeepsIt()
    {
        EngineCluster cluster = sizedCluster();
        cluster.add(QStringLiteral("big.service"), "Memory=10G\n");
        cluster.settle();
        // The machine says less now, or nothing, as one whose agent is older.
        for (const Resources &capacity : {Resources{kGiB, 1000}, Resources{}}) {
            cluster.view.machines[kC].capacity = capacity;
            QVERIFY(cluster.round().writes.isEmpty());
        }
        cluster.add(QStringLiteral("small.service"), "Memory=1M\nMachineID=cccccccc\n");
        cluster.settle();
        QCOMPARE(cluster.of(QStringLiteral("small.service")), QString());
        QVERIFY(cluster.reasons.value(QStringLiteral("small.service"))
                    .contains(QStringLiteral("core-03: the node has not reported its memory")));
    }

    void aHeavyUnitCountsForSeveral()
    {
        EngineCluster cluster;
        cluster.add(QStringLiteral("a-heavy.service"), "Weight=4\n");
        for (int i = 0; i < 8; ++i)
            cluster.add(u(i));
        cluster.settle();
        QCOMPARE(
            QList<int>({cluster.load(kA), cluster.load(kB), cluster.load(kC)}),
            QList<int>({1, 4, 4}));
        cluster.add(u(8));
        cluster.settle();
        QCOMPARE(
            cluster.reasons.value(u(8)),
            QStringLiteral("On core-01: the lowest load (4) of 3 eligible nodes."));
    }

    void soManyOfATemplateOnAMachine()
    {
        EngineCluster cluster;
        for (int i = 1; i <= 7; ++i)
            cluster.add(QStringLiteral("web@%1.service").arg(i), "MaxPerNode=2\n");
        cluster.add(QStringLiteral("web@8.timer"), "MaxPerNode=2\n"); // of another template
        cluster.settle();
        QCOMPARE(cluster.of(QStringLiteral("web@7.service")), QString());
        QVERIFY(!cluster.of(QStringLiteral("web@8.timer")).isEmpty());
        QCOMPARE(
            cluster.reasons.value(QStringLiteral("web@7.service")),
            QStringLiteral("Unschedulable: no agents able to run job (core-01, core-02, core-03: "
                           "already runs 2 of web@.service; MaxPerNode is 2)."));
        // The strictest instance counts for all of them.
        cluster.view.units[QStringLiteral("web@1.service")].need.maxPerNode = 1;
        const QString before = cluster.of(QStringLiteral("web@1.service"));
        cluster.settle();
        QVERIFY(cluster.of(QStringLiteral("web@1.service")).isEmpty());
        QCOMPARE(cluster.of(QStringLiteral("web@7.service")), before);
    }

    void packingFillsOneMachineAfterTheOther()
    {
        EngineCluster cluster = sizedCluster(Policy::Pack);
        for (int i = 0; i < 6; ++i)
            cluster.add(u(i), "Memory=2G\n");
        cluster.add(QStringLiteral("v.service"));
        cluster.add(QStringLiteral("w.service"));
        cluster.settle();
        QCOMPARE(cluster.of(u(1)), kA);
        QCOMPARE(cluster.of(u(2)), kB);
        QCOMPARE(cluster.of(u(5)), kB);
        QCOMPARE(
            cluster.reasons.value(u(3)),
            QStringLiteral("On core-02: the highest utilization (25%) of 2 eligible nodes."));
        // Units without a size are spread as ever.
        QCOMPARE(cluster.of(QStringLiteral("v.service")), kC);
        QCOMPARE(cluster.of(QStringLiteral("w.service")), kC);
    }

    void everyMachineSaysItsPart()
    {
        EngineCluster cluster = sizedCluster();
        cluster.add(QStringLiteral("big.service"), "Memory=6G\nCPU=2\n");
        cluster.add(QStringLiteral("rival.service"), "MachineID=bbbbbbbb\n");
        cluster.settle();
        QCOMPARE(cluster.of(QStringLiteral("big.service")), kB);
        const Workload asks{
            QStringLiteral("new.service"),
            need(QStringLiteral("new.service"), "Memory=3G\nConflicts=rival*\n")};
        const Placement told = explain(asks, snapshotOf(cluster));
        QCOMPARE(told.bestId, kA);
        QCOMPARE(
            told.sentence, QStringLiteral("On core-01: the fewest units (0) of 2 eligible nodes."));
        QCOMPARE(told.able, 2);
        QCOMPARE(told.refused, 1);
        QCOMPARE(told.machines.size(), 3);
        QCOMPARE(told.machines[1].machineName, QStringLiteral("core-03"));
        const MachineVerdict &refuses = told.machines[2];
        QCOMPARE(refuses.machineId, kB);
        QCOMPARE(
            refuses.refusal,
            QStringLiteral("found conflict with locally-scheduled Unit(rival.service)"));
        QCOMPARE(refuses.units, 2);
        QCOMPARE(refuses.memory, 8 * kGiB);
        QCOMPARE(refuses.memoryFree, 2 * kGiB);
        QCOMPARE(refuses.cpuFree, 6.0);
    }

    void aUnitIsNotInItsOwnWay()
    {
        EngineCluster cluster = sizedCluster();
        cluster.add(QStringLiteral("big.service"), "Memory=10G\n");
        cluster.add(QStringLiteral("log.service"), "Global=true\nMachineMetadata=disk=ssd\n");
        cluster.settle();
        const auto ask = [&](const QString &name) {
            return explain({name, cluster.view.units.value(name).need}, snapshotOf(cluster));
        };
        const Placement big = ask(QStringLiteral("big.service"));
        QCOMPARE(big.bestId, kC);
        QCOMPARE(big.machines.first().memoryFree, 16 * kGiB);
        QCOMPARE(
            big.machines.last().refusal,
            QStringLiteral("not enough memory: 10.0 GiB needed, 8.0 GiB of 8.0 GiB free"));
        const Placement log = ask(QStringLiteral("log.service"));
        QCOMPARE(log.sentence, QStringLiteral("Global: on 1 of 3 nodes."));
        QCOMPARE(log.machines.first().machineId, kC);
    }

    void capacityAndPolicyStandBesideFleetsKeys()
    {
        const Keys keys;
        QCOMPARE(keys.capacity(kA), QStringLiteral("/_coreos.com/fleet/capacity/") + kA);
        const Resources half{3 * kGiB, 500};
        QCOMPARE(encode(half), QByteArray("{\"Memory\":3221225472,\"CPU\":0.5}"));
        QCOMPARE(readCapacity(encode(half)), half);
        QCOMPARE(readCapacity("{\"Memory\":-1,\"CPU\":\"many\"}"), Resources());
        ClusterState state;
        state.apply(keys.machineObject(kA), encode(MachineDocument{kA, {}, {}, {}}));
        QVERIFY(state.apply(keys.capacity(kA), encode(half)));
        QCOMPARE(state.view({}).machines.value(kA).capacity, half);
        QVERIFY(state.apply(keys.placementPolicy(), QByteArray("pack")));
        QVERIFY(state.view({}).policy == Policy::Pack);
        state.apply(keys.placementPolicy(), std::nullopt);
        state.apply(keys.capacity(kA), std::nullopt);
        QVERIFY(state.view({}).policy == Policy::Spread);
        QCOMPARE(state.view({}).machines.value(kA).capacity, Resources());
    }
};

QD_TEST_MAIN(TestFleetPlacement)
#include "tst_fleet_placement.moc"
