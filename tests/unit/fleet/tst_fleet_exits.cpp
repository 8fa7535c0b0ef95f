// SPDX-License-Identifier: GPL-3.0-or-later
// Crash loops and outdated instances.
#include "agent/fleet/engine/cluster_state.h"
#include "agent/fleet/engine/exit_record.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::fleet;

class TestFleetExits : public QObject {
    Q_OBJECT

    static void submit(ClusterState &state, const QString &unit, const QString &text)
    {
        const QString hash = unitfile::fleetHash(text.toUtf8());
        state.apply(state.keys().unit(hash), encodeUnitText(text));
        state.apply(state.keys().jobObject(unit), encodeJob(unit, hash));
    }

private Q_SLOTS:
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
        const QString unit = "web.service";
        submit(state, unit, "[Service]\nExecStart=/bin/a\n");
        state.apply(state.keys().target(unit), "one");
        StateDocument document;
        document.activeState = QStringLiteral("active");
        state.apply(state.keys().state(unit, "one"), encode(document));
        const QByteArray record = encode(ExitRecord{7, "exit-code", 3, 0, true});
        state.apply(state.keys().exitRecord(unit, "two"), record);
        QVERIFY(!state.row(unit, {})->isFailing());
        state.apply(state.keys().exitRecord(unit, "one"), record);
        const Unit row = state.row(unit, {}).value();
        QVERIFY(row.isFailing());
        QCOMPARE(row.restarts, 7);
        QCOMPARE(row.exitCode, 3);
        state.apply(state.keys().exitRecord(unit, "one"), std::nullopt);
        QVERIFY(!state.row(unit, {})->isFailing());
    }

    void editingATemplateMarksItsInstancesOutdated()
    {
        ClusterState state;
        for (const char *unit : {"web@.service", "web@1.service", "web.service"})
            submit(state, unit, "[Service]\nExecStart=/bin/a\n");
        QVERIFY(!state.row("web@1.service", {})->outdated);
        state.takeChanged();
        submit(state, "web@.service", "[Service]\nExecStart=/bin/b\n");
        QCOMPARE(state.takeChanged(), (QSet<QString>{"web@.service", "web@1.service"}));
        QVERIFY(state.row("web@1.service", {})->outdated);
        QVERIFY(!state.row("web@.service", {})->outdated);
        QVERIFY(!state.row("web.service", {})->outdated);
    }
};

QD_TEST_MAIN(TestFleetExits)
#include "tst_fleet_exits.moc"
