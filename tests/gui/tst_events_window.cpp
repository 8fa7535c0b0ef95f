// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using namespace qd;
using qd::test::Desk;

class TestEventsWindow : public QObject {
    Q_OBJECT

    static models::LiveTable *tableOf(Desk &desk, const char *pane)
    {
        QQuickItem *const item = desk.item(pane);
        return item ? item->property("model").value<models::LiveTable *>() : nullptr;
    }
    static void open(Desk &desk)
    {
        desk.session().connectTo(QStringLiteral("harbour"));
        QTRY_VERIFY(desk.session().client() != nullptr);
        QTRY_VERIFY((desk.stage.go(QStringLiteral("events")), desk.isShown("events")));
    }
    static void showAudit(Desk &desk)
    {
        desk.item("eventTabs")->forceActiveFocus();
        desk.press(Qt::Key_Right);
    }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*"))); }

    void theNewestComesFirstAndTheFilterAppliesToBothTabs()
    {
        Desk desk;
        open(desk);
        models::LiveTable *const events = tableOf(desk, "eventLog");
        QVERIFY(events);
        QTRY_COMPARE(events->count(), 12);
        QCOMPARE(events->cellAt(1, 3), "backup.service is restarting on node-3 (12 times)");
        QCOMPARE(events->cellAt(0, 1), "unit.failed");

        desk.press(Qt::Key_Slash);
        desk.type("web@1");
        QTRY_COMPARE(events->count(), 1);
        showAudit(desk);
        models::LiveTable *const audit = tableOf(desk, "auditLog");
        QVERIFY(audit);
        QTRY_COMPARE(audit->count(), 2);
        QCOMPARE(audit->cellAt(0, 1), "refused");
        QCOMPARE(desk.textOf("eventFilter"), "web@1");
        QVERIFY(!desk.isShown("eventLog"));
    }

    void theDetailsShowMarkupAsText()
    {
        Desk desk(QStringLiteral("hostile"));
        open(desk);
        QVERIFY(desk.item("eventLogTable"));
        desk.press(Qt::Key_Down);
        QVERIFY(desk.says("Message: <b>bold</b> &amp;"));
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(!desk.isShown("eventLogDetails"));
    }

    void statesWithoutRows_data()
    {
        QTest::addColumn<QString>("variant");
        QTest::addColumn<QString>("events");
        QTest::addColumn<QString>("audit");
        QTest::newRow("empty") << "empty"
                               << "No events"
                               << "No audit records";
        QTest::newRow("loading") << "loading"
                                 << "Loading events"
                                 << "Loading audit records";
        QTest::newRow("failing") << "failing"
                                 << "events cannot be read"
                                 << "audit records cannot be read";
    }
    void statesWithoutRows()
    {
        QFETCH(QString, variant);
        QFETCH(QString, events);
        QFETCH(QString, audit);
        Desk desk(variant);
        open(desk);
        QVERIFY(desk.says(events));
        showAudit(desk);
        QVERIFY(desk.says(audit));
    }
};

QD_GUI_TEST_MAIN(TestEventsWindow)
#include "tst_events_window.moc"
