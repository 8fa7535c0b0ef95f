// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

using qd::test::Desk;

class TestAccessWindow : public QObject {
    Q_OBJECT

    /// Opens the workspace and selects the first row that matches `filter`.
    static bool select(Desk &desk, const QString &filter)
    {
        if (!desk.connected())
            return false;
        desk.stage.go(QStringLiteral("access"));
        if (!desk.says(QStringLiteral("8 certificates")))
            return false;
        desk.click("accessFilter");
        desk.type(filter);
        desk.item("accessTable")->forceActiveFocus();
        desk.press(Qt::Key_Down);
        return desk.says(filter);
    }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*"))); }

    void revokesTheSelectedConsoleAfterConfirmation()
    {
        Desk desk;
        QVERIFY(select(desk, QStringLiteral("deploy")));
        QTRY_VERIFY(desk.item("revokeButton")->isEnabled());
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.says(QStringLiteral("Revoke access?")));
        desk.type(QStringLiteral("deploy@ci"));
        desk.press(Qt::Key_Return);
        QVERIFY(desk.says(QStringLiteral("Revoked the access of deploy@ci")));
    }

    void namesakesAreToldApartAndTheOwnCertificateIsMarked()
    {
        for (const bool isOwn : {true, false}) {
            Desk desk;
            const QString id = isOwn ? "15e8b4c2" : "d81b6e3a";
            QVERIFY(select(desk, id));
            QTRY_COMPARE(desk.accessible().contains("admin@workstation (you)"), isOwn);
            desk.click("revokeButton");
            QVERIFY(desk.says(isOwn ? "Revoke your own access?" : "Revoke access?"));
            QVERIFY(desk.says("admin@workstation " + id));
        }
    }

    void reportsARefusal()
    {
        Desk desk;
        QVERIFY(select(desk, QStringLiteral("kiosk")));
        desk.click("revokeButton");
        QVERIFY(desk.says(QStringLiteral("Revoke access?")));
        desk.type(QStringLiteral("dashboard@kiosk"));
        desk.press(Qt::Key_Return);
        QVERIFY(desk.says(QStringLiteral("Cannot revoke the access of dashboard@kiosk")));
    }

    void cannotRevokeNodesOrRevokedConsoles()
    {
        for (const char *name : {"node-2", "old-laptop"}) {
            Desk desk;
            QVERIFY(select(desk, QString::fromLatin1(name)));
            QTRY_VERIFY(desk.item("access")->property("current").toMap().contains("id"));
            QVERIFY2(!desk.item("revokeButton")->isEnabled(), name);
        }
    }
};

QD_GUI_TEST_MAIN(TestAccessWindow)
#include "tst_access_window.moc"
