// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"

#include "console/models/store/store_actions.h"

#include <QClipboard>
#include <QSignalSpy>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::models;
using qd::test::Desk;

namespace {

const QString kMotd = QStringLiteral("/motd");

/// The Store with a key chosen, and the keyboard in its tree.
struct StoreDesk : Desk {
    explicit StoreDesk(
        const QString &kind = QStringLiteral("normal"), const QSize &size = {1280, 800})
        : Desk(kind, size)
    {
    }
    bool at(const QString &key)
    {
        if (!connected())
            return false;
        press(Qt::Key_4, Qt::ControlModifier);
        session().store()->goTo(key);
        return qd::test::waitFor([&] {
            return session().store()->currentKey() == key && item("storeTree")->hasActiveFocus();
        });
    }
    QByteArray valueOf(const QString &key) { return client().data().store.value(key).value; }
    StoreDraft &draft() { return *session().storeDraft(); }
    bool hasFocus(const char *name)
    {
        return qd::test::waitFor([&] { return item(name) && item(name)->hasActiveFocus(); });
    }
    /// Mine is typed and saved, theirs came first.
    bool clash()
    {
        press(Qt::Key_E);
        if (!hasFocus("draftText"))
            return false;
        press(Qt::Key_A, Qt::ControlModifier);
        type(QStringLiteral("mine"));
        client().setKey(kMotd, "theirs");
        press(Qt::Key_S, Qt::ControlModifier);
        return qd::test::waitFor([&] { return isShown("conflictView"); });
    }
};

} // namespace

/// The Store is written, looked back at, and watched: by the keyboard alone.
class TestStoreWindow : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aValueIsEditedAndSaved()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.press(Qt::Key_E);
        QVERIFY(desk.hasFocus("draftText"));
        QVERIFY(desk.textOf("draftText").startsWith(QStringLiteral("Maintenance")));
        QVERIFY(!desk.item("draftSave")->isEnabled()); // nothing to save yet
        desk.press(Qt::Key_A, Qt::ControlModifier);
        desk.type(QStringLiteral("calm sea"));
        desk.press(Qt::Key_S, Qt::ControlModifier);
        QTRY_COMPARE(desk.valueOf(kMotd), QByteArray("calm sea"));
        QVERIFY(desk.says(QStringLiteral("Saved /motd")));
        QVERIFY(desk.hasFocus("storeTree"));
        QTRY_COMPARE(desk.textOf("value"), QStringLiteral("calm sea"));
    }

    void aConflictShowsBothAndCancelLosesNothing()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        QVERIFY(desk.clash());
        QVERIFY(desk.says(QStringLiteral("The key changed while you were editing.")));
        QCOMPARE(desk.item("mineValue")->property("text"), QStringLiteral("mine"));
        QCOMPARE(desk.item("theirsValue")->property("text"), QStringLiteral("theirs"));
        QVERIFY(desk.hasFocus("conflictKeep")); // the harmless one
        desk.press(Qt::Key_Escape);
        QVERIFY(desk.hasFocus("draftText"));
        QCOMPARE(desk.textOf("draftText"), QStringLiteral("mine"));
        QVERIFY(desk.says(QStringLiteral("Saving will show both values")));
        QCOMPARE(desk.valueOf(kMotd), QByteArray("theirs"));
    }

    void theirsIsTakenOrMineWrittenOverIt()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        QVERIFY(desk.clash());
        desk.click("conflictTakeTheirs");
        QVERIFY(desk.hasFocus("draftText"));
        QCOMPARE(desk.textOf("draftText"), QStringLiteral("theirs"));
        desk.press(Qt::Key_Escape); // nothing of mine is there any more: no question
        QVERIFY(desk.hasFocus("storeTree"));
        desk.client().setKey(kMotd, "before");
        QVERIFY(desk.clash());
        desk.click("conflictOverwrite");
        QTRY_COMPARE(desk.valueOf(kMotd), QByteArray("mine"));
        QVERIFY(desk.hasFocus("storeTree"));
    }

    void whatWasWrittenIsDiscardedOnlyWhenAsked()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.press(Qt::Key_E);
        QVERIFY(desk.hasFocus("draftText"));
        desk.type(QStringLiteral("x"));
        desk.press(Qt::Key_Escape);
        QVERIFY(desk.says(QStringLiteral("Discard your changes?")));
        desk.press(Qt::Key_Escape);
        QVERIFY(desk.hasFocus("draftText"));
        desk.press(Qt::Key_Escape);
        desk.click("askButton");
        QTRY_VERIFY(!desk.draft().isOpen());
        QVERIFY(desk.valueOf(kMotd).startsWith("Maintenance"));
    }

    void aKeyIsMadeInTheFolderThatIsChosen()
    {
        StoreDesk desk;
        QVERIFY(desk.at(QStringLiteral("/locks")));
        desk.press(Qt::Key_N);
        QVERIFY(desk.hasFocus("draftKey"));
        QCOMPARE(desk.textOf("draftKey"), QStringLiteral("/locks/"));
        desk.type(QStringLiteral("deploy"));
        desk.press(Qt::Key_Return);
        QVERIFY(desk.hasFocus("draftText"));
        desk.type(QStringLiteral("node-1"));
        desk.item("draftTtl")->forceActiveFocus();
        desk.type(QStringLiteral("90"));
        desk.press(Qt::Key_S, Qt::ControlModifier);
        QTRY_COMPARE(desk.valueOf(QStringLiteral("/locks/deploy")), QByteArray("node-1"));
        QTRY_COMPARE(desk.session().store()->currentKey(), QStringLiteral("/locks/deploy"));
        // Its time runs, and is to be seen.
        QVERIFY(desk.says(QStringLiteral("in 1 min 30 s")));
        desk.connector.clock().advance(31'000);
        desk.session().store()->tick();
        QVERIFY(desk.says(QStringLiteral("in 59 s")));
        QVERIFY(desk.says(QStringLiteral("deploy, node-1, expires in 59 s")));
    }

    void aKeyGoesAfterAQuestionAndAFolderAfterItsName()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.says(QStringLiteral("Delete this key?")));
        desk.press(Qt::Key_Escape);
        QVERIFY(desk.client().data().store.contains(kMotd));
        QVERIFY(desk.hasFocus("storeTree"));
        desk.press(Qt::Key_Delete);
        desk.click("askButton");
        QTRY_VERIFY(!desk.client().data().store.contains(kMotd));
        QVERIFY(desk.says(QStringLiteral("Deleted /motd")));
        desk.session().store()->setCurrentKey(QStringLiteral("/locks"));
        desk.item("storeTree")->forceActiveFocus();
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.hasFocus("confirmField"));
        desk.press(Qt::Key_Return); // not without the name
        QVERIFY(desk.client().data().store.contains(QStringLiteral("/locks")));
        desk.type(QStringLiteral("/locks"));
        desk.press(Qt::Key_Return);
        QTRY_VERIFY(!desk.client().data().store.contains(QStringLiteral("/locks")));
    }

    void undoRestoresADirectoryAndKeepsNewerKeys()
    {
        StoreDesk desk;
        QVERIFY(desk.at("/services"));
        desk.client().setKey("/services/deep/lease", "held", 90);
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.hasFocus("confirmField"));
        QVERIFY(desk.says("You can undo this"));
        desk.type("/services\n");
        QTRY_COMPARE(desk.session().undoStack()->label(), "Deleted /services");
        QVERIFY(desk.valueOf("/services/deep/lease").isEmpty());
        desk.client().setKey("/services/queue", "newer");
        QSignalSpy failed(&desk.session(), &ConsoleSession::failed);
        desk.session().undoStack()->undo();
        QTRY_COMPARE(failed.count(), 1);
        QVERIFY(failed[0][1].toString().contains("Skipped: 1."));
        QCOMPARE(desk.valueOf("/services/queue"), "newer");
        QCOMPARE(desk.valueOf("/services/deep/lease"), "held");
        QCOMPARE(desk.client().data().store.value("/services/deep/lease").ttl, 90);
    }

    void aDeletionIsGuardedAndSaysWhenItCannotBeUndone()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        QSignalSpy failed(&desk.session(), &ConsoleSession::failed);
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.says("You can undo this"));
        desk.client().setKey(kMotd, QByteArray(StoreActions::kMaxUndoBytes / 2, 'x'));
        desk.click("askButton");
        QTRY_COMPARE(failed.count(), 1);
        QVERIFY(failed[0][1].toString().contains("changed"));
        QVERIFY(desk.client().data().store.contains(kMotd));

        desk.session().store()->setCurrentKey("/locks");
        desk.client().data().store["/locks/backup"].value.fill('x', StoreActions::kMaxUndoBytes);
        QVERIFY(desk.hasFocus("storeTree"));
        desk.press(Qt::Key_Delete);
        QVERIFY(desk.says("too large to undo"));
        desk.type("/locks\n");
        QTRY_VERIFY(!desk.client().data().store.contains("/locks/backup"));
        QVERIFY(!desk.session().undoStack()->available());
    }

    void brokenJsonAsksFirstAndAnEditIsUndone()
    {
        const QString key = "/config/api/limits";
        StoreDesk desk;
        QVERIFY(desk.at(key));
        const QByteArray original = desk.valueOf(key);
        UndoStack &undo = *desk.session().undoStack();
        const auto breakIt = [&] {
            desk.press(Qt::Key_E);
            QVERIFY(desk.hasFocus("draftText"));
            desk.draft().setText("{");
            desk.press(Qt::Key_S, Qt::ControlModifier);
            QVERIFY(desk.says("Save invalid JSON?"));
            QCOMPARE(desk.valueOf(key), original);
            desk.click("askButton");
            QTRY_VERIFY(undo.available());
            QCOMPARE(desk.valueOf(key), "{");
        };
        breakIt();
        undo.undo();
        QTRY_COMPARE(desk.valueOf(key), original);
        QVERIFY(desk.hasFocus("storeTree"));
        breakIt();
        desk.client().setKey(key, "newer");
        QSignalSpy failed(&desk.session(), &ConsoleSession::failed);
        undo.undo();
        QTRY_COMPARE(failed.count(), 1);
        QCOMPARE(desk.valueOf(key), "newer");
    }

    void historyOutlastsTheStoresAndRestores()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.client().setKey(kMotd, "one");
        desk.client().setKey(kMotd, "two");
        for (int i = 0; i < 1'100; ++i)
            desk.client().setKey("/busy", QByteArray::number(i));
        desk.press(Qt::Key_H);
        QVERIFY(desk.says("set, /motd, one → two"));
        desk.click("restoreOld");
        QTRY_COMPARE(desk.valueOf(kMotd), "one");
        QTRY_COMPARE(desk.session().undoStack()->label(), "Restored /motd");
    }

    void revealsFiltersAndCopiesKeys()
    {
        StoreDesk desk;
        QVERIFY(desk.connected());
        Q_EMIT desk.session().showObject("key", "/services/queue", {});
        StoreTree &tree = *desk.session().store();
        QTRY_COMPARE(tree.currentKey(), "/services/queue");
        QVERIFY(desk.hasFocus("storeTree"));
        desk.press(Qt::Key_Menu);
        desk.click("menu-copyKey");
        QTRY_COMPARE(QGuiApplication::clipboard()->text(), "/services/queue");
        tree.setFilter("services !postgres value:5672");
        QCOMPARE(tree.count(), 2);
        QCOMPARE(tree.keyAt(1), "/services/queue");
    }

    void aViewerWritesNothing()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.client().setRole(QStringLiteral("viewer"));
        desk.client().setState(session::Client::State::Connected);
        desk.press(Qt::Key_E);
        desk.press(Qt::Key_N);
        desk.press(Qt::Key_Delete);
        QVERIFY(!desk.isShown("askButton"));
        QVERIFY(!desk.draft().isOpen());
        QVERIFY(!desk.item("editValue")->isEnabled());
        QVERIFY(!desk.item("newKey")->isEnabled());
        QVERIFY(!desk.item("deleteKey")->isEnabled());
    }

    void theHistoryOfAKeyIsRead()
    {
        StoreDesk desk;
        QVERIFY(desk.at(kMotd));
        desk.client().setKey(kMotd, "one");
        desk.client().setKey(kMotd, "two");
        desk.press(Qt::Key_H);
        QVERIFY(desk.says(QStringLiteral("set, /motd, one → two")));
        QVERIFY(desk.textOf("historyNote").startsWith(QStringLiteral("Index ")));
        QTRY_COMPARE(desk.item("newValue")->property("text"), QStringLiteral("two"));
        QCOMPARE(desk.item("oldValue")->property("text"), QStringLiteral("one"));
        desk.item("eventRows")->forceActiveFocus();
        desk.press(Qt::Key_Down);
        QTRY_COMPARE(desk.item("newValue")->property("text"), QStringLiteral("one"));
        // What happens meanwhile belongs to it.
        desk.client().setKey(kMotd, "three");
        QVERIFY(desk.says(QStringLiteral("set, /motd, two → three")));
    }

    void aWatchIsPausedAndClearedByKeys()
    {
        StoreDesk desk;
        QVERIFY(desk.at(QStringLiteral("/services")));
        desk.press(Qt::Key_W);
        QVERIFY(desk.says(QStringLiteral("No changes yet")));
        desk.client().setKey(QStringLiteral("/services/mail"), "127.0.0.13:25");
        QVERIFY(desk.says(QStringLiteral("set, /services/mail, 127.0.0.13:25")));
        QTRY_COMPARE(desk.textOf("watchState"), QStringLiteral("1 event"));
        desk.press(Qt::Key_P);
        desk.client().removeKey(QStringLiteral("/services/mail"));
        QTRY_COMPARE(desk.textOf("watchState"), QStringLiteral("Paused, 1 waiting"));
        QVERIFY(!desk.accessible().contains(QStringLiteral("delete, /services/mail")));
        desk.press(Qt::Key_P);
        QVERIFY(desk.says(QStringLiteral("delete, /services/mail, 127.0.0.13:25")));
        desk.click("watchClear");
        QTRY_COMPARE(desk.textOf("watchState"), QStringLiteral("0 events"));
        desk.click("watchStop");
        QTRY_COMPARE(desk.textOf("watchState"), QStringLiteral("The watch has ended."));
    }

    void aSubtreeIsExportedAndImportedWithAPlan()
    {
        StoreDesk desk;
        QTemporaryDir dir;
        const QString path = dir.filePath(QStringLiteral("x.json"));
        QVERIFY(desk.at(QStringLiteral("/services")));
        desk.press(Qt::Key_X);
        QVERIFY(desk.hasFocus("transferPath"));
        QCOMPARE(desk.textOf("transferPath"), QStringLiteral("~/services.json"));
        QVERIFY(QFile(path).open(QIODevice::WriteOnly));
        desk.item("transferPath")->setProperty("text", path);
        desk.press(Qt::Key_Return);
        QVERIFY(desk.says(QStringLiteral("Replace the file?")));
        QCOMPARE(QFile(path).size(), 0);
        desk.click("askButton");
        QVERIFY(desk.says(QStringLiteral("Exported /services to ")));
        desk.client().setKey(QStringLiteral("/services/queue"), "changed");
        desk.client().removeKey(QStringLiteral("/services/postgres"));
        QVERIFY(desk.hasFocus("storeTree"));
        desk.press(Qt::Key_I);
        QVERIFY(desk.hasFocus("transferPath"));
        desk.item("transferPath")->setProperty("text", path);
        desk.press(Qt::Key_Return); // compares, and writes nothing
        QTRY_COMPARE(
            desk.textOf("transferSummary"),
            QStringLiteral("1 new, 1 changed, 0 unchanged in /services"));
        QVERIFY(desk.says(QStringLiteral("list item: /services/queue, changed")));
        QCOMPARE(desk.valueOf(QStringLiteral("/services/queue")), QByteArray("changed"));
        QCOMPARE(desk.textOf("transferAct"), QStringLiteral("Write 2 keys"));
        desk.click("transferAct");
        QTRY_COMPARE(
            desk.valueOf(QStringLiteral("/services/queue")), QByteArray("127.0.0.12:5672"));
        QVERIFY(desk.says(QStringLiteral("keys written: 2")));
        desk.item("transferPath")->setProperty("text", QStringLiteral("/no/such.json"));
        desk.item("transferPath")->forceActiveFocus();
        desk.press(Qt::Key_Return);
        QTRY_VERIFY(desk.textOf("transferTrouble").contains(QStringLiteral("/no/such.json")));
    }

    void aDroppedFileKeepsItsPath_data()
    {
        QTest::addColumn<QString>("path");
        QTest::newRow("with a drive letter on Windows") << QDir::temp().filePath("a b#1%20.json");
        QTest::newRow("on a network share") << "//localhost/share/x.json";
    }

    void aDroppedFileKeepsItsPath()
    {
        QFETCH(const QString, path);
        StoreDesk desk;
        QVERIFY(desk.at(QStringLiteral("/services")));
        desk.drop(QUrl::fromLocalFile(path));
        QTRY_COMPARE(desk.textOf("transferPath"), path);
    }
};

QD_GUI_TEST_MAIN(TestStoreWindow)
#include "tst_store_window.moc"
