// SPDX-License-Identifier: GPL-3.0-or-later
// Canary rollouts, crash loops and outdated instances.
#include "agent/fleet/engine/exit_record.h"
#include "shared/codec/codec.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/tasked_fleet.h"

#include <QJsonDocument>
#include <QRandomGenerator>

using namespace qd;
using namespace qd::test;

class TestFleetCanary : public QObject {
    Q_OBJECT

    /// Four instances, of which web@1 is only loaded, and a rollout with two canaries.
    static FleetTask &startCanaries(Fleet &fleet)
    {
        for (const char *unit : {"web@1", "web@2", "web@3", "web@4"}) {
            fleet.add(unit, 1);
            fleet.view.units[named(unit)].hash = QStringLiteral("old");
        }
        fleet.view.units[named("web@1")].desired = Unit::Target::Loaded;
        FleetTask &task = fleet.rollout(named("web@"), "new");
        task.canary = 2;
        runAll(fleet);
        return task;
    }
    static void runAll(Fleet &fleet)
    {
        for (int step = 0; step < 5; ++step) {
            fleet.settle();
            fleet.start();
        }
    }
    static void submit(ClusterState &state, const QString &unit, const QString &text)
    {
        const QString hash = unitfile::fleetHash(text.toUtf8());
        state.apply(state.keys().unit(hash), encodeUnitText(text));
        state.apply(state.keys().jobObject(unit), encodeJob(unit, hash));
    }

private Q_SLOTS:
    void canariesWaitForPromotionAcrossALeaderChange()
    {
        Fleet fleet(2);
        FleetTask &task = startCanaries(fleet);
        QCOMPARE(fleet.having("new"), (QStringList{named("web@2"), named("web@3")}));
        QVERIFY(task.awaitsPromotion);
        fleet.now = fleet.now.addDays(1);
        task = timedAnew(readTask(encode(task)).value(), fleet.now);
        runAll(fleet);
        QCOMPARE(fleet.having("new").size(), 2);
        QVERIFY(task.awaitsPromotion);
        task.promoted = true;
        runAll(fleet);
        QCOMPARE(fleet.having("new").size(), 4);
        QCOMPARE(task.stage, Stage::Done);
    }

    void aCanaryThatFailsLateIsRolledBack()
    {
        Fleet fleet(2);
        const FleetTask &task = startCanaries(fleet);
        fleet.view.units[named("web@3")].health = Health::Failed;
        runAll(fleet);
        QCOMPARE(fleet.having("old").size(), 4);
        QCOMPARE(task.stage, Stage::Stopped);
        QVERIFY(!task.awaitsPromotion);
    }

    void aCanaryThatStartsAgainGetsANewDeadline()
    {
        Fleet fleet(2);
        const FleetTask &task = startCanaries(fleet);
        fleet.now = fleet.now.addDays(1);
        fleet.view.units[named("web@2")].health = Health::Pending;
        fleet.settle();
        QVERIFY(!task.awaitsPromotion && !task.goesBack);
        runAll(fleet);
        QVERIFY(task.awaitsPromotion);
    }

    void storedTasksAreSafeForBothVersions()
    {
        const auto old =
            readTask(R"({"id":"web@.service","kind":"Rollout","stage":"Running","pause":3})");
        QVERIFY(old && old->pause == 3 && !old->isInCanaryPhase());
        FleetTask task = *old;
        const auto olderAgentReadsIt = [&task] {
            return codec::fromJson<FleetTask>(QJsonDocument::fromJson(encode(task)).object())
                .has_value();
        };
        task.canary = 1;
        QVERIFY(!olderAgentReadsIt());
        QCOMPARE(readTask(encode(task)).value(), task);
        task.promoted = true;
        QVERIFY(olderAgentReadsIt());
    }

    void aCrashLoopEndsAfterAStableRun()
    {
        constexpr qint64 kStable = CrashLoopDetector::kStableUs;
        const QString failure = QStringLiteral("exit-code");
        CrashLoopDetector detector;
        QVERIFY(!detector.update({2, failure}, "activating", 0));
        QVERIFY(detector.update({3, failure}, "activating", kStable));
        QVERIFY(detector.update({100, failure}, "active", kStable - 1));
        QVERIFY(!detector.update({100, failure}, "active", kStable));
        QVERIFY(!detector.update({102, failure}, "active", 0));
        QVERIFY(detector.update({3, failure}, "active", 0)); // after a requested restart
        QVERIFY(!detector.update({3, failure}, "inactive", 0));
        QVERIFY(!detector.update({9}, "activating", kStable)); // a periodic job
    }

    void exitRecordsSurviveEncodingAndRejectDamage()
    {
        QRandomGenerator random(1);
        for (int i = 0; i < 200; ++i) {
            const ExitRecord record{
                random.bounded(1 << 30), "signal", random.bounded(256), random.bounded(65),
                i % 2 == 0};
            const QByteArray json = encode(record);
            QVERIFY(readExitRecord(json) == record);
            QVERIFY(!readExitRecord(json.left(random.bounded(int(json.size())))));
        }
        QVERIFY(!readExitRecord(R"({"version":2})"));
    }

    void aRowShowsTheExitOfItsOwnNodeOnly()
    {
        ClusterState state;
        const QString unit = named("web");
        submit(state, unit, "[Service]\nExecStart=/bin/a\n");
        state.apply(state.keys().target(unit), idOf(1).toLatin1());
        StateDocument document;
        document.activeState = QStringLiteral("active");
        state.apply(state.keys().state(unit, idOf(1)), encode(document));
        const QByteArray record = encode(ExitRecord{7, "exit-code", 3, 0, true});
        state.apply(state.keys().exitRecord(unit, idOf(2)), record);
        QVERIFY(!state.row(unit, {})->isFailing());
        state.apply(state.keys().exitRecord(unit, idOf(1)), record);
        const Unit row = state.row(unit, {}).value();
        QVERIFY(row.isFailing());
        QCOMPARE(row.restarts, 7);
        QCOMPARE(row.exitCode, 3);
        state.apply(state.keys().exitRecord(unit, idOf(1)), std::nullopt);
        QVERIFY(!state.row(unit, {})->isFailing());
    }

    void editingATemplateMarksItsInstancesOutdated()
    {
        ClusterState state;
        for (const char *unit : {"web@", "web@1", "web"})
            submit(state, named(unit), "[Service]\nExecStart=/bin/a\n");
        QVERIFY(!state.row(named("web@1"), {})->outdated);
        state.takeChanged();
        submit(state, named("web@"), "[Service]\nExecStart=/bin/b\n");
        QCOMPARE(state.takeChanged(), (QSet<QString>{named("web@"), named("web@1")}));
        QVERIFY(state.row(named("web@1"), {})->outdated);
        QVERIFY(!state.row(named("web@"), {})->outdated);
        QVERIFY(!state.row(named("web"), {})->outdated);
    }
};

QD_TEST_MAIN(TestFleetCanary)
#include "tst_fleet_canary.moc"
