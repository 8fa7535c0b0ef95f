// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"
#include "tests/support/systems.h"

#include <QClipboard>
#include <QTemporaryDir>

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

    void anInvitationIsOneLineToCopy()
    {
        Desk desk;
        QVERIFY(desk.connected("access"));
        desk.click("access.invite");
        desk.type("ann\n");
        QVERIFY(desk.says("Copy invitation"));
        QCOMPARE(desk.client().lastRequest("access.invite").value("role").toString(), "viewer");
        desk.click("submitButton");
        QVERIFY(QGuiApplication::clipboard()->text().contains(QRegularExpression("^qd1.+@local")));
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(!desk.accessible().contains("qd1."));
        desk.session().setReadOnly(true);
        QVERIFY(!desk.item("access.invite")->isEnabled());
    }

    void namespacesNeverBecomeTheWholeCluster()
    {
        Desk desk;
        QVERIFY(desk.connected("access"));
        desk.click("access.invite");
        desk.type("ann\t\t,\n");
        QVERIFY(desk.says("Enter a namespace."));
        desk.client().failNext("kube.endpoint", {qd::code::conflict, "No API server"});
        desk.type("shop\n");
        QVERIFY(desk.says("No API server"));
        QVERIFY(!desk.client().calls().contains("access.invite"));
    }

    void aKubeconfigIsSavedPrivately()
    {
        const QTemporaryDir directory;
        Desk desk;
        QVERIFY(desk.connected("access"));
        auto *const dialog = desk.item("access")->findChild<QObject *>("access.result");
        dialog->setProperty("invitation", QVariantMap{{"text", "token: sesame\n"}});
        QVERIFY(desk.says("Save kubeconfig"));
        QVERIFY(!desk.accessible().contains("sesame"));
        QFile file(directory.filePath("ann"));
        QMetaObject::invokeMethod(
            desk.item("access.file"), "chosen", Q_ARG(QUrl, QUrl::fromLocalFile(file.fileName())));
        QVERIFY(file.open(QIODevice::ReadOnly));
        QCOMPARE(file.readAll(), "token: sesame\n");
        QVERIFY(qd::test::isPrivate(file.fileName()));
    }

    void aPolledListShowsAFailureAndRecovers()
    {
        Desk desk;
        QVERIFY(desk.connected("access"));
        desk.item("access.pages")->setProperty("value", "tokens");
        QVERIFY(desk.says("autoscaler"));
        QVERIFY(!desk.client().calls().contains("access.rotation"));
        desk.client().failNext("access.tokens", {qd::code::deadline, "No leader"});
        QVERIFY(desk.says("Cannot read the list: No leader"));
        QVERIFY(desk.says("autoscaler"));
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
