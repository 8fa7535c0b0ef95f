// SPDX-License-Identifier: GPL-3.0-or-later
// Units that state SingleInstance=true: whatever happens to machines, agents and the store, no two
// copies run at the same time.
#include "agent/fleet/leases/guard_process.h"
#include "agent/fleet/leases/lease_ender.h"
#include "agent/fleet/leases/lease_file.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_node.h"
#include "tests/unit/fleet/lease_simulation.h"

#include <QSignalSpy>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::fleet;
using namespace qd::test;

namespace {

constexpr int kTtl = 5;
const QString kDb = QStringLiteral("db.service");

/// Machines, each with the guard that its agent would have started.
struct Cluster {
    ManualClock clock;
    SharedLog log{clock};
    std::vector<std::unique_ptr<FleetNode>> nodes;
    std::vector<std::unique_ptr<FakeBackend>> engines;
    std::vector<std::unique_ptr<LeaseEnder>> guards;
    qsizetype mostCopies = 0;

    explicit Cluster(int count)
    {
        for (int i = 1; i <= count; ++i) {
            nodes.push_back(std::make_unique<FleetNode>(i, log, clock, kTtl));
            FleetNode &node = *nodes.back();
            engines.push_back(std::make_unique<FakeBackend>(node.machine));
            guards.push_back(std::make_unique<LeaseEnder>(
                [&node] { return node.leases; }, *engines.back(), clock));
            engines.back()->open();
        }
        for (const auto &node : nodes)
            node->start();
    }
    FleetNode &operator[](int number) { return *nodes[size_t(number - 1)]; }
    QList<int> running() const
    {
        QList<int> out;
        for (const auto &node : nodes) {
            if (node->machine.units.value(kDb).state.isAlive())
                out.append(node->number);
        }
        return out;
    }
    /// Time goes on at its own pace, until the unit runs on that machine or much has passed.
    bool passUntil(int number)
    {
        for (int i = 0; i < 4 * kTtl * 20 && running() != QList<int>{number}; ++i) {
            clock.advanceMs(50);
            log.expire();
            QTest::qWait(50);
            mostCopies = std::max(mostCopies, running().size());
        }
        return running() == QList<int>{number};
    }
    /// The unit, started on the first machine.
    void begin()
    {
        LogStore &store = nodes[0]->store;
        const QString text = QStringLiteral("[Service]\nExecStart=/bin/sleep 100\nRestart=always\n"
                                            "[X-Fleet]\nSingleInstance=true\n");
        const QString hash = unitfile::fleetHash(text.toUtf8());
        const Keys keys;
        store.put(keys.unit(hash), encodeUnitText(text));
        store.put(keys.jobObject(kDb), encodeJob(kDb, hash));
        store.put(keys.target(kDb), nodes[0]->id().toLatin1());
        store.put(keys.targetState(kDb), "launched");
    }
};

/// In some simulations, until there were two.
int mostCopies(const LeaseTerms &terms, const LeaseMeans &means)
{
    int most = 0;
    for (unsigned seed = 1; seed <= 50 && most < 2; ++seed) {
        LeaseSimulation simulation(seed, terms, means);
        simulation.run(300'000);
        most = std::max(most, simulation.mostCopies);
    }
    return most;
}

} // namespace

class TestSingleInstance : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void itStandsInTheUnitsFile()
    {
        const auto need = [](const QByteArray &lines) {
            return readRequirements(kDb, unitfile::parse("[X-Fleet]\n" + lines));
        };
        QVERIFY(need("SingleInstance=true\n").single);
        QVERIFY(!need("SingleInstance=no\n").single);
        QVERIFY(!need("SingleInstance=true\nGlobal=true\n").single); // which runs everywhere
    }

    void aLeaseEndsLongBeforeItsKey()
    {
        UnitLeases leases;
        leases.want(kDb);
        QVERIFY(!leases.isGranted(kDb, 1'000));
        QCOMPARE(leases.takeDue(1'000), QStringList{kDb});
        QVERIFY(leases.takeDue(1'100).isEmpty()); // the answer is awaited
        QVERIFY(leases.awaits(kDb, 1'000));
        const LeaseEnds ends = leases.ends(kDb);
        QCOMPARE(ends.value(kDb), (LeaseEnd{7'000, 8'000})); // the key lasts until 11'000
        QCOMPARE(readLeaseEnds(encode(ends)), ends);
        QVERIFY(leases.granted(kDb, 1'200));
        QVERIFY(leases.isGranted(kDb, 6'999));
        QVERIFY(!leases.isGranted(kDb, 7'000));
        QVERIFY(leases.takeDue(2'999).isEmpty());
        QCOMPARE(leases.takeDue(3'000), QStringList{kDb});
        leases.refused(kDb);
        QCOMPARE(leases.takeDue(3'250), QStringList{kDb}); // again at once
        // An answer that comes when the unit may have been ended changes nothing about that.
        QVERIFY(!leases.granted(kDb, 7'000));
        QCOMPARE(leases.takeLapsed(7'000), QStringList{kDb});
        QVERIFY(leases.takeLapsed(7'100).isEmpty());
        QCOMPARE(leases.takeDue(7'100), QStringList{kDb});
        QVERIFY(leases.granted(kDb, 7'200));
    }

    void theNextAgentLetsRunWhatRunsAndStartsNothing()
    {
        UnitLeases leases;
        leases.want(kDb, {7'000, 8'000});
        QVERIFY(leases.isHeld(kDb));
        QVERIFY(!leases.isGranted(kDb, 1'000));
        QCOMPARE(leases.takeDue(1'000), QStringList{kDb});
        QVERIFY(leases.granted(kDb, 1'100));
        QVERIFY(leases.isGranted(kDb, 1'100));
    }

    void noHarmMakesTwoCopies()
    {
        int moves = 0;
        int killed = 0;
        int refused = 0;
        qint64 ranMs = 0;
        constexpr int kSeeds = 200;
        constexpr qint64 kMs = 300'000;
        for (unsigned seed = 1; seed <= kSeeds; ++seed) {
            LeaseSimulation simulation(seed, {});
            simulation.run(kMs);
            QVERIFY2(simulation.mostCopies <= 1, qPrintable(QString::number(seed)));
            moves += simulation.moves;
            killed += simulation.endedLate;
            refused += simulation.refused;
            ranMs += simulation.ranMs;
        }
        // It was worth looking: the unit ran, moved, and had to be killed.
        qInfo(
            "%d moves, %d killed, %d refused, ran %lld %%", moves, killed, refused,
            ranMs * 100 / (kSeeds * kMs));
        QVERIFY(moves > 5 * kSeeds);
        QVERIFY(killed > kSeeds / 2);
        QVERIFY(refused > kSeeds / 10);
        QVERIFY(ranMs > kSeeds * kMs / 3);
    }

    void theSimulationFindsALeaseThatLastsTooLong()
    {
        LeaseTerms terms;
        terms.stopAt = 105;
        terms.killAt = 110;
        QCOMPARE(mostCopies(terms, {}), 2);
    }

    void theSimulationFindsWhatAPausedMachineDoesWithoutTheKernelsTimers()
    {
        LeaseMeans means;
        means.timers = false;
        QCOMPARE(mostCopies({}, means), 2);
    }

    void theSimulationFindsALateOrderThatNobodyChecks()
    {
        LeaseMeans means;
        means.checks = false;
        QCOMPARE(mostCopies({}, means), 2);
    }

    void theUnitEngineIsToldToAskBeforeEachStart()
    {
        const QString check = QStringLiteral("\"+/bin/quarterdeckd\" lease \"/run/x\" %n");
        const QByteArray text = "[Service]\nExecStart=/bin/a \\\n b\\"; // it goes on, and does not
        const QByteArray checked = withLeaseCheck(text, check);
        const unitfile::UnitFile file = unitfile::parse(checked);
        QVERIFY(!file.refused());
        QCOMPARE(file.value(QStringLiteral("Service"), QStringLiteral("ExecCondition")), check);
        QCOMPARE(withoutLeaseCheck(checked), text);
        QCOMPARE(withoutLeaseCheck(text), text);
        // What is no service starts nothing; below another root there is no such program.
        for (const QByteArray other :
             {"[Timer]\nOnActiveSec=1\n", "[Service]\nRootDirectory=/srv\n"})
            QCOMPARE(withLeaseCheck(other, check), other);
    }

    void theStoresWordCountsMoreThanAClockThatStoodStill()
    {
        ManualClock clock;
        SharedLog log(clock);
        LogStore store(log);
        LeaseEnds known;
        FakeGuard guard(known);
        LeaseHolder leases({idOf(1), {}}, store, Keys(), &guard, clock);
        const QSignalSpy lapsed(&leases, &LeaseHolder::lapsed);
        const QString key = Keys().unitLease(kDb);
        leases.want(kDb);
        QTRY_VERIFY(leases.allows(kDb));
        store.remove(key); // it has run out, by the time of the others
        store.put(key, idOf(2).toLatin1());
        QTRY_COMPARE(known.value(kDb), LeaseEnd{}); // the guard ends the unit at once
        QTRY_COMPARE(lapsed.size(), 1);
        QVERIFY(!leases.allows(kDb));
        store.remove(key);
        QTRY_VERIFY(leases.allows(kDb));
    }

    void theGuardEndsTheUnitOfADeadAgent()
    {
        Cluster cluster(2);
        cluster.begin();
        QVERIFY(cluster.passUntil(1));
        cluster[1].machine.stopsSlowly = true; // it does not heed SIGTERM
        cluster[1].kill();
        QVERIFY(cluster.passUntil(2));
        QCOMPARE(cluster.mostCopies, 1);
        QVERIFY(cluster[1].machine.done.contains(QStringLiteral("kill db.service")));
        // The next agent hears who has it, and takes what is left away.
        cluster[1].start();
        QTRY_VERIFY(cluster[1].machine.units.isEmpty());
        QCOMPARE(cluster.running(), QList<int>{2});
    }

    void theGuardHeedsALeaseThatComesWhileItLooks()
    {
        ManualClock clock;
        FakeMachine machine;
        FakeBackend engine(machine);
        LeaseEnds known{{kDb, {}}};
        int looks = 0;
        LeaseEnder guard(
            [&] {
                const LeaseEnds out = known;
                if (looks++ == 0) { // the agent gets it, and starts the unit
                    known[kDb] = {clock.monotonicMs() + 6'000, clock.monotonicMs() + 7'000};
                    machine.begin(kDb);
                }
                return out;
            },
            engine, clock);
        engine.open();
        QTRY_VERIFY(looks > 4);
        QVERIFY(machine.done.isEmpty());
        QVERIFY(machine.runs(kDb));
    }

    void theGuardReadsOnceWhatTheAgentHasWritten()
    {
        const QTemporaryDir folder;
        GuardProcess agent({folder.path(), QStringLiteral("/bin/true"), {}});
        QFile file(GuardProcess::fileIn(folder.path()));
        LeaseFile guard(file.fileName());
        QVERIFY(guard.ends().isEmpty());
        for (const qint64 ms : {1'000, 2'000, 3'000}) {
            const LeaseEnds ends{{kDb, {ms, ms + 1'000}}};
            (void)agent.arm(ends);
            QCOMPARE(guard.ends(), ends);
        }
        QVERIFY(file.open(QIODevice::WriteOnly)); // as no agent does it: the file is the same
        file.close();
        QCOMPARE(guard.ends(), (LeaseEnds{{kDb, {3'000, 4'000}}}));
        QVERIFY(file.remove());
        QVERIFY(guard.ends().isEmpty());
    }

    void aMachineThatIsCutOffEndsItInTime()
    {
        Cluster cluster(2);
        cluster.begin();
        QVERIFY(cluster.passUntil(1));
        cluster[1].store.setConnected(false);
        QVERIFY(cluster.passUntil(2));
        QCOMPARE(cluster.mostCopies, 1);
    }

    void aStartThatTheEndOfItsLeaseOvertakesIsRepeated()
    {
        Cluster cluster(1);
        FakeMachine &machine = cluster[1].machine;
        machine.holdsNextStart = true;
        cluster.begin();
        QTRY_VERIFY(machine.heldStart);
        cluster.clock.advanceMs(LeaseTerms{kTtl}.part(65));
        QTRY_VERIFY(machine.done.contains(QStringLiteral("stop db.service")));
        QTRY_VERIFY(cluster[1].leases.value(kDb).stopMs > cluster.clock.monotonicMs());
        machine.heldStart({}); // the guard has cancelled its job
        QVERIFY(cluster.passUntil(1));
    }

    void whereItMovesInOrderTheNextWaitsForItsEnd()
    {
        Cluster cluster(2);
        cluster.begin();
        QVERIFY(cluster.passUntil(1));
        cluster[1].machine.stopsSlowly = true;
        cluster[2].store.put(Keys().target(kDb), cluster[2].id().toLatin1());
        QTRY_COMPARE(
            cluster[1].machine.units[kDb].state.activeState, QStringLiteral("deactivating"));
        QTRY_VERIFY(cluster[2].machine.units.contains(kDb)); // loaded, and no more
        QVERIFY(!cluster[2].machine.runs(kDb));
        cluster[1].machine.finishStops();
        cluster[1].backend->stir();
        QTRY_COMPARE(cluster.running(), QList<int>{2}); // at once: no time has passed
        QTRY_VERIFY(cluster[1].machine.units.isEmpty());
    }

    void theSameUnitRunsAgainWhereNoOtherTookIt()
    {
        Cluster cluster(1);
        cluster.begin();
        QVERIFY(cluster.passUntil(1));
        cluster[1].store.setConnected(false);
        for (int i = 0; i < 100 && !cluster.running().isEmpty(); ++i) {
            cluster.clock.advanceMs(50);
            QTest::qWait(50);
        }
        QVERIFY(cluster.running().isEmpty());
        cluster[1].store.setConnected(true);
        QVERIFY(cluster.passUntil(1));
    }
};

QD_TEST_MAIN(TestSingleInstance)
#include "tst_single_instance.moc"
