// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using namespace qd;
using qd::test::Desk;

class TestPolicyWindow : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aCheckShowsTheDecidingRules()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.stage.go("network");
        QVERIFY(desk.says("3 of 3 nodes ready"));
        desk.press(Qt::Key_C);
        desk.type("shop/web\tshop/db\t5432\n");
        QVERIFY(desk.says("Allowed: pod/shop/web to pod/shop/db, 5432"));
        QVERIFY(desk.says("NetworkPolicy shop/db, ingress rule 1"));
        QCOMPARE(
            desk.client().lastRequest("network.check").value(QStringLiteral("to")).toString(),
            "shop/db");

        desk.type("1\n");
        QVERIFY(desk.says("Denied: pod/shop/web to pod/shop/db, 54321"));
        desk.client().failNext("network.check", {code::unsupported, "Unknown method", {}, {}});
        desk.press(Qt::Key_Return);
        QVERIFY(desk.says("Cannot check the connection: Unknown method"));
        QVERIFY(!desk.accessible().contains("Denied:"));
    }
};

QD_GUI_TEST_MAIN(TestPolicyWindow)
#include "tst_policy_window.moc"
