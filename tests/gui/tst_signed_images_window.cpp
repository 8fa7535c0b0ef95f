// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using namespace qd;
using qd::test::Desk;

class TestSignedImagesWindow : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theSignerIsShownAndRemovalStaysWithinRkt()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.stage.go("images");
        QVERIFY(desk.says("Example Releases <release@example.com>"));
        QVERIFY(desk.says("not verified"));
        auto *const table = desk.item("imageTable")->property("model").value<models::LiveTable *>();
        table->setCurrentKey(table->matching("example.com/hello", 1).value(0));
        QVERIFY(desk.says("37E2 6071 5382"));
        QVERIFY(desk.says("example.com/base:1.0"));
        QVERIFY(desk.says("homepage: https://example.com"));
        desk.click("removeImageEverywhere");
        QVERIFY(desk.says("rkt on every node removes it"));
    }
};

QD_GUI_TEST_MAIN(TestSignedImagesWindow)
#include "tst_signed_images_window.moc"
