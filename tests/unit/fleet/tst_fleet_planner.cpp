// SPDX-License-Identifier: GPL-3.0-or-later
// The planner finds by its indexes what a look at every machine for each unit would find.
#include "agent/fleet/engine/planner.h"
#include "agent/fleet/engine/tasks/kept_view.h"
#include "agent/fleet/engine/tasks/rebalance_plan.h"
#include "agent/fleet/engine/tasks/shift_search.h"
#include "shared/base/random.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/engine_cluster.h"
#include "tests/unit/fleet/plain_placement.h"
#include "tests/unit/fleet/plain_rebalance.h"

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;
using Target = Unit::Target;

namespace {

constexpr qint64 kGiB = qint64(1) << 30;

QString machineId(int number)
{
    return QString::number(number * 7 % 13, 16) + QString(31, u'0');
}

Machine randomMachine(int number, Random &random)
{
    Machine out;
    out.id = machineId(number);
    out.name = QStringLiteral("m%1").arg(number);
    out.metadata.insert(
        QStringLiteral("region"), random.below(2) ? QStringLiteral("eu") : QStringLiteral("us"));
    if (random.below(4) == 0)
        out.metadata.insert(QStringLiteral("disk"), QStringLiteral("ssd"));
    out.cordoned = random.below(6) == 0;
    if (random.below(8) > 0)
        out.capacity = {qint64(1 + random.below(8)) * kGiB, qint64(1 + random.below(8)) * 1000};
    return out;
}

QString unitName(Random &random)
{
    const auto number = int(random.below(12));
    const char *const kinds[] = {"web@%1.service", "db@%1.service", "u%1.service", "u%1.timer"};
    return QString::fromLatin1(kinds[random.below(4)]).arg(number);
}

QByteArray randomNeed(Random &random)
{
    static const QList<QByteArray> lines{
        "Conflicts=%p@*\n",
        "Conflicts=u1*\n",
        "Conflicts=web@1* db@*\n",
        "MachineOf=u1.service\n",
        "MachineOf=web@2.service db@3.service\n",
        "MachineMetadata=region=eu\n",
        "MachineMetadata=region=eu\nMachineMetadata=region=us\n",
        "MachineMetadata=\"disk=ssd\" \"region=eu\"\n",
        "Global=true\n",
        "Replaces=u*\n",
        "Replaces=web@1*\n",
        "MachineID=00000000\n",
        "Memory=1G\n",
        "CPU=1.5\n",
        "Weight=3\n",
        "MaxPerNode=1\n",
        "MovesOnFailure=2\n",
        "MaxPerNode=2\n"};
    QByteArray out;
    for (auto some = random.below(3); some > 0; --some)
        out += lines.at(qsizetype(random.below(quint64(lines.size()))));
    return out;
}

QString numbered(int machine)
{
    return QStringLiteral("%1").arg(machine, 32, 10, QLatin1Char('0'));
}

/// Some machines that are fuller than others, with units that nobody has asked whether they may be
/// there, and some that have failed elsewhere.
struct CrowdedFleet {
    EngineCluster cluster;
    QMap<QString, FleetTask> tasks;

    explicit CrowdedFleet(quint64 seed)
    {
        SeededRandom random(seed);
        cluster.view.machines.clear();
        cluster.view.policy = random.below(4) == 0 ? Policy::Pack : Policy::Spread;
        for (int i = 0; i < 8; ++i)
            cluster.view.machines.insert(machineId(i), randomMachine(i, random));
        for (int i = 0; i < 40; ++i)
            addUnit(random);
    }

private:
    void addUnit(Random &random)
    {
        const QString name = unitName(random);
        PlannedUnit &unit = cluster.add(name, randomNeed(random), Target(random.below(3)));
        unit.target = machineId(int(random.below(random.below(2) == 0 ? 2 : 8)));
        unit.health = Health(random.below(3));
        unit.need.runOnce = random.below(8) == 0;
        unit.need.isOver = unit.need.runOnce && random.below(2) == 0;
        if (random.below(4) > 0)
            return;
        FleetTask &failover = tasks[name];
        failover.id = name;
        failover.kind = FleetTask::Kind::Failover;
        failover.moves = {
            {name, machineId(int(random.below(8))), unit.target, UnitMove::State::Moved, {}}};
    }
};

/// The truth of a cluster, and a planner that hears of each change to it.
class Pair {
public:
    explicit Pair(quint64 seed)
        : m_random(seed)
    {
        m_cluster.view.machines.clear();
        m_cluster.view.policy = random(2) ? Policy::Pack : Policy::Spread;
        for (int i = 0; i < 4; ++i)
            changeMachine();
        for (int i = 0; i < 12; ++i)
            changeUnit();
        m_planner.emplace(m_cluster.view);
        m_kept.emplace(m_cluster.view);
    }

    void change()
    {
        for (auto some = random(4); some > 0; --some)
            random(4) == 0 ? changeMachine() : changeUnit();
    }

    /// Empty when both decide alike.
    QByteArray round()
    {
        if (!isKept())
            return "the kept view shows another cluster";
        const EngineRound plain = plainReconcile(m_cluster.view);
        const EngineRound whole = reconcile(m_cluster.view);
        const EngineRound kept = m_planner->round();
        if (whole.writes != plain.writes)
            return "reconcile: " + text(whole) + " instead of " + text(plain);
        if (kept.writes != plain.writes)
            return "planner: " + text(kept) + " instead of " + text(plain);
        if (!hasGlobals() && whole.reasons != plain.reasons)
            return "other sentences";
        carryOut(kept);
        return {};
    }

private:
    quint64 random(quint64 below) { return m_random.below(below); }

    void changeMachine()
    {
        const auto number = int(random(12));
        const bool goes = random(3) == 0;
        if (goes)
            m_cluster.view.machines.remove(machineId(number));
        else
            m_cluster.view.machines.insert(machineId(number), randomMachine(number, m_random));
        if (!m_planner)
            return;
        if (goes) {
            m_planner->removeMachine(machineId(number));
            m_kept->removeMachine(machineId(number));
        } else {
            m_planner->setMachine(m_cluster.view.machines.value(machineId(number)));
            m_kept->setMachine(m_cluster.view.machines.value(machineId(number)));
        }
    }

    void changeUnit()
    {
        const QString name = unitName(m_random);
        auto &units = m_cluster.view.units;
        const auto what = random(6);
        if (!units.contains(name) || what < 2)
            m_cluster.add(name, randomNeed(m_random)).target = units.value(name).target;
        else if (what == 2)
            units.remove(name);
        else if (what == 3) // another engine's word
            units[name].target = random(3) == 0 ? QString() : machineId(int(random(12)));
        else
            units[name].desired = Target(random(3));
        tell(name);
    }

    void tell(const QString &unit)
    {
        if (!m_planner)
            return;
        const auto it = m_cluster.view.units.constFind(unit);
        if (it == m_cluster.view.units.constEnd()) {
            m_planner->removeUnit(unit);
            m_kept->removeUnit(unit);
        } else {
            m_planner->setUnit(*it);
            m_kept->setUnit(*it);
        }
    }

    bool isKept() const
    {
        const ClusterView &kept = m_kept->view();
        const Snapshot now = snapshotOf(kept);
        const Snapshot truth = snapshotOf(m_cluster.view);
        const QStringList machines = now.placed.keys() + truth.placed.keys();
        std::set<QString> movers;
        for (const PlannedUnit &unit : m_cluster.view.units) {
            if (unit.need.movesOnFailure > 0)
                movers.insert(unit.name);
        }
        return kept.machines == m_cluster.view.machines && kept.units == m_cluster.view.units &&
               kept.movers == movers &&
               std::all_of(machines.begin(), machines.end(), [&](const QString &id) {
                   return now.on(id).units() == truth.on(id).units();
               });
    }

    /// Now and then a write fails.
    void carryOut(const EngineRound &round)
    {
        QSet<QString> failed;
        for (const TargetWrite &write : round.writes) {
            QString &target = m_cluster.view.units[write.unit].target;
            if (random(20) == 0)
                failed.insert(write.unit);
            if (!failed.contains(write.unit))
                target = write.kind == TargetWrite::Assign ? write.machine : QString();
        }
        for (const TargetWrite &write : round.writes)
            tell(write.unit);
    }

    bool hasGlobals() const
    {
        const auto &units = m_cluster.view.units;
        return std::any_of(
            units.begin(), units.end(), [](const PlannedUnit &unit) { return unit.need.global; });
    }

    static QByteArray text(const EngineRound &round)
    {
        QByteArray out;
        for (const TargetWrite &write : round.writes)
            out += (write.kind == TargetWrite::Assign ? " +" : " -") + write.unit.toLatin1() + '@' +
                   write.machine.left(1).toLatin1();
        return out;
    }

    SeededRandom m_random;
    EngineCluster m_cluster;
    std::optional<Planner> m_planner;
    std::optional<KeptView> m_kept;
};

} // namespace

class TestFleetPlanner : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theBestOfMany()
    {
        SeededRandom random(1);
        std::vector<Ranking::Standing> row(37);
        Ranking ranking(row);
        QVERIFY(!ranking.best({}));
        for (int step = 0; step < 2'000; ++step) {
            const auto at = size_t(random.below(row.size()));
            row[at] = {
                random.below(4) ? double(random.below(5)) : Ranking::kNobody,
                {qint64(random.below(4)), qint64(random.below(4))}};
            ranking.set(at, row[at]);
            const Resources needed{qint64(random.below(4)), qint64(random.below(4))};
            std::optional<size_t> best;
            for (size_t i = 0; i < row.size(); ++i) {
                const Resources &room = row[i].room;
                const bool fits = room.memory >= needed.memory && room.cpu >= needed.cpu;
                if (fits && row[i].rank < (best ? row[*best].rank : Ranking::kNobody))
                    best = i;
            }
            QCOMPARE(ranking.best(needed), best);
        }
    }

    void itDecidesAsALookAtEveryMachineWould()
    {
        QD_PROVES("F34", "F36", "F37", "F38", "F76");
        for (quint64 seed = 1; seed <= 400; ++seed) {
            Pair pair(seed);
            for (int step = 0; step < 40; ++step) {
                const QByteArray difference = pair.round();
                QVERIFY2(
                    difference.isEmpty(), "seed " + QByteArray::number(seed) + ", step " +
                                              QByteArray::number(step) + ": " + difference);
                pair.change();
            }
        }
    }

    void aLostMachineConcernsItsOwnUnits_data()
    {
        QTest::addColumn<int>("machines");
        QTest::newRow("some") << 200;
        QTest::newRow("many") << 2'000;
    }

    /// However many machines there are.
    void aLostMachineConcernsItsOwnUnits()
    {
        QFETCH(const int, machines);
        EngineCluster cluster;
        cluster.view.machines.clear();
        for (int i = 0; i < machines; ++i)
            cluster.view.machines.insert(numbered(i), {numbered(i), {}, {}});
        for (int i = 0; i < 10 * machines; ++i)
            cluster.add(u(i));
        Planner planner(cluster.view);
        const EngineRound first = planner.round();
        QCOMPARE(first.writes.size(), 10 * machines);
        QCOMPARE(
            first.reasons.value(u(0)),
            QStringLiteral("On 00000000: the fewest units (0) of eligible nodes."));
        QVERIFY(planner.round().writes.isEmpty());
        const quint64 before = planner.looks();
        planner.removeMachine(numbered(7));
        const EngineRound repair = planner.round();
        QCOMPARE(repair.writes.size(), 20); // ten units: each freed, then placed
        QCOMPARE(repair.reasons.size(), 10);
        QCOMPARE(planner.looks() - before, quint64(30)); // at each twice, and at its new machine
    }

    void aRebalanceMovesWhatALookAtEveryMachineWould()
    {
        qsizetype moves = 0;
        for (quint64 seed = 1; seed <= 200; ++seed) {
            const CrowdedFleet fleet(seed);
            const ClusterView &view = fleet.cluster.view;
            const QList<UnitMove> plan = rebalancePlan(view, fleet.tasks);
            QVERIFY2(
                plan == PlainRebalance(view, fleet.tasks).plan(),
                "seed " + QByteArray::number(seed));
            moves += plan.size();
        }
        QVERIFY(moves > 100);
    }

    void aFreeMachineThatMayTakeNobodyCostsOneLookForEachUnit_data()
    {
        QTest::addColumn<QByteArray>("asked"); // by all of them
        QTest::addColumn<QByteArray>("there"); // of the one on the free machine
        QTest::newRow("it has not what they need")
            << QByteArray("MachineMetadata=disk=ssd\n") << QByteArray();
        QTest::newRow("who is there minds them") << QByteArray() << QByteArray("Conflicts=*\n");
    }

    /// The leader's engine asks now and then whether it is time to move somebody.
    void aFreeMachineThatMayTakeNobodyCostsOneLookForEachUnit()
    {
        QFETCH(const QByteArray, asked);
        QFETCH(const QByteArray, there);
        constexpr int kFull = 1'000;
        constexpr int kUnits = 10 * kFull;
        EngineCluster cluster;
        cluster.view.machines.clear();
        const QString disk = QStringLiteral("disk");
        for (int i = 0; i < kFull; ++i)
            cluster.view.machines.insert(
                numbered(i), {numbered(i), {}, {{disk, QStringLiteral("ssd")}}});
        for (int i = 0; i < kUnits; ++i)
            cluster.add(u(i), asked).target = numbered(i % kFull);
        cluster.view.machines.insert(numbered(kFull), {numbered(kFull), {}, {}});
        cluster.add(u(kUnits), there).target = numbered(kFull);
        const QMap<QString, FleetTask> none;
        ShiftSearch search(cluster.view, none);
        QVERIFY(!search.next());
        QVERIFY2(search.looks() < 5 * kUnits, QByteArray::number(search.looks()));
    }
};

QD_TEST_MAIN(TestFleetPlanner)
#include "tst_fleet_planner.moc"
