// SPDX-License-Identifier: GPL-3.0-or-later
// What system.conf says holds for units that say nothing themselves.
#include "tests/support/proof.h"
#include "tests/unit/units/engine/world.h"

using namespace qd::units;
using namespace qd::units::test;
using qd::unitfile::kInfinity;
using qd::unitfile::kSecond;

namespace {

UnitDefaults readTexts(const QByteArrayList &texts)
{
    MachineSizes sizes;
    sizes.tasks = 1000;
    qd::unitfile::SpecifierContext node;
    node.hostName = QStringLiteral("node-1");
    return readDefaults(texts, sizes, node);
}

} // namespace

class TestUnitDefaults : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void laterTextsCountMore()
    {
        const UnitDefaults read = readTexts(
            {"[Manager]\n#DefaultRestartSec=9\nDefaultTimeoutStopSec=20s\nDefaultStartLimitBurst="
             "3\n"
             "DefaultEnvironment=A=1 \"B=2 3\" nothing\nDefaultStandardOutput=file:/x\n",
             "[Manager]\nDefaultTimeoutStopSec=7\nDefaultStartLimitBurst=many\n"
             "DefaultEnvironment=HOST=%H\nDefaultTasksMax=10%\n[Service]\nDefaultRestartSec=9\n"});
        QCOMPARE(read.timeoutStopUs, 7 * kSecond);
        QCOMPARE(read.startLimitBurst, 3);
        QCOMPARE(read.restartUs, kSecond / 10);
        QCOMPARE(read.standardOutput, "journal");
        QCOMPARE(read.environment, (QStringList{"A=1", "B=2 3", "HOST=node-1"}));
        QCOMPARE(read.resources.tasksMax, std::optional<quint64>(100));
    }

    void noTimeIsNoTimeOut()
    {
        const UnitDefaults read = readTexts({"[Manager]\nDefaultTimeoutStartSec="
                                             "0\nDefaultTimeoutAbortSec=0\nDefaultRestartSec=0\n"});
        QCOMPARE(read.timeoutStartUs, kInfinity);
        QCOMPARE(read.timeoutAbortUs, std::optional(kInfinity));
        QCOMPARE(read.restartUs, 0U);
    }

    void theyHoldForUnitsThatSayNothing()
    {
        World w;
        w.manager.setNode(
            {"PATH=/usr/bin"},
            readTexts({"[Manager]\nDefaultTimeoutStartSec=11\nDefaultTimeoutStopSec=12\n"
                       "DefaultLimitNOFILE=10:20\nDefaultLimitCORE=0\nDefaultOOMPolicy=kill\n"
                       "DefaultIOAccounting=yes\nDefaultTasksMax=50\nDefaultTimerAccuracySec=1\n"
                       "DefaultEnvironment=A=1\nDefaultOOMScoreAdjust=100\n"}));
        w.file("a.service", "ExecStart=/bin/sleep 9\n");
        w.file(
            "b.service", "TimeoutStopSec=5\nLimitNOFILE=7\nTasksMax=9\nExecStart=/bin/sleep 9\n");
        w.file("once.service", "Type=oneshot\nExecStart=/bin/true\n");
        w.file("a.timer", "[Timer]\nOnCalendar=daily\n");
        for (const char *name : {"a.service", "b.service", "a.timer"})
            QCOMPARE(w.start(name), "done");
        QVERIFY(w.driver.requests.first().environment.contains("A=1"));
        const Unit &a = w.unit("a.service");
        QCOMPARE(a.service.timeoutStartUs, 11 * kSecond);
        QCOMPARE(a.service.timeoutStopUs, 12 * kSecond);
        QCOMPARE(a.exec.limits.value("NOFILE").hard, 20U);
        QCOMPARE(a.exec.oomScoreAdjust, std::optional(100));
        QCOMPARE(oomPolicyOf(a.resources), OomPolicy::Kill);
        QCOMPARE(a.resources.tasksMax, 50U);
        QVERIFY(a.resources.ioAccounting);
        const Unit &b = w.unit("b.service");
        QCOMPARE(b.service.timeoutStopUs, 5 * kSecond);
        QCOMPARE(b.exec.limits.value("NOFILE").hard, 7U);
        QCOMPARE(b.exec.limits.value("CORE").hard, 0U);
        QCOMPARE(b.resources.tasksMax, 9U);
        QCOMPARE(w.unit("a.timer").timer.accuracyUs, kSecond);
        qd::ignore(w.manager.load("once.service"));
        QCOMPARE(w.unit("once.service").service.timeoutStartUs, kInfinity);
    }

    void aReloadBringsOthers()
    {
        World w;
        w.file("a.service", "ExecStart=/bin/sleep 9\n");
        QCOMPARE(w.start("a.service"), "done");
        QCOMPARE(w.unit("a.service").service.timeoutStopUs, 90 * kSecond);
        w.manager.setNode({}, readTexts({"[Manager]\nDefaultTimeoutStopSec=12\n"}));
        w.manager.reload();
        QCOMPARE(w.unit("a.service").service.timeoutStopUs, 12 * kSecond);
    }

    void whatIsAskedForOverTheBusComesBeforeTheNodesOwn()
    {
        World w;
        w.manager.setNode({"PATH=/usr/bin", "LANG=de"}, {});
        w.manager.changeEnvironment({}, {"LANG=fr", "MORE=yes"});
        QCOMPARE(w.manager.environment(), (QStringList{"PATH=/usr/bin", "LANG=fr", "MORE=yes"}));
        w.manager.setNode({"PATH=/usr/bin", "LANG=it"}, {});
        QVERIFY(w.manager.environment().contains("LANG=fr"));
        w.manager.changeEnvironment({"LANG", "MORE"}, {});
        QCOMPARE(w.manager.environment(), (QStringList{"PATH=/usr/bin", "LANG=it"}));
    }
};

QD_TEST_MAIN(TestUnitDefaults)
#include "tst_unit_defaults.moc"
