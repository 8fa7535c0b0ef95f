// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using qd::test::Desk;

namespace {

bool openKvKey(Desk &desk, const QString &key)
{
    if (!desk.connected("store") || !desk.item("storeTree"))
        return false;
    desk.press(Qt::Key_3);
    const QQuickItem *const table = desk.item("kvTable");
    return table && table->property("model").value<QObject *>()->setProperty("currentKey", key);
}

} // namespace

class TestKvWindow : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aKeyAndItsPreviousVersionAreShown()
    {
        Desk desk;
        QVERIFY(openKvKey(desk, "/config/replicas"));
        QVERIFY(desk.says("Keys: 6, leases: 1, as of revision 4182"));
        QTRY_COMPARE(desk.textOf("kvValue"), "5");
        desk.click("kvOlder");
        QTRY_COMPARE(desk.textOf("kvValue"), "3");
        QVERIFY(desk.says("At revision 4099"));
        desk.click("kvOlder");
        QVERIFY(desk.says("has been compacted"));
        desk.click("kvCurrent");
        QTRY_COMPARE(desk.textOf("kvValue"), "5");
        QVERIFY(!desk.item("kvNextPage")->isEnabled());
    }
    void aBinaryValueIsShownAsBytesWithItsLease()
    {
        Desk desk;
        QVERIFY(openKvKey(desk, "/registry/events/default/web.17a9"));
        QTRY_VERIFY(desk.textOf("kvValue").contains("6b 38 73 00"));
        QVERIFY(desk.says("TTL (seconds): 3660"));
    }
    void theV2CommandsAreOffInTheV3View()
    {
        Desk desk;
        QVERIFY(openKvKey(desk, "/config/replicas"));
        desk.press(Qt::Key_N);
        desk.press(Qt::Key_2);
        QVERIFY(desk.item("storeTree"));
        QVERIFY(!desk.isShown("kvTable") && !desk.isShown("valueEditor"));
    }
};

QD_GUI_TEST_MAIN(TestKvWindow)
#include "tst_kv_window.moc"
