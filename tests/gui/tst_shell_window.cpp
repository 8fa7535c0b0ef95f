// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/common/fuzzy_match.h"
#include "console/models/shell/object_index.h"
#include "console/ui/window/automation/driver.h"
#include "desk.h"

#include <QQmlComponent>
#include <QQmlEngine>
#include <QQmlExpression>
#include <QRandomGenerator>
#include <QSignalSpy>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::models;
using qd::test::Desk;

/// The window's frame: palette, menus, toasts, focus, layout and accessibility.
class TestShellWindow : public QObject {
    Q_OBJECT

    /// Runs the palette's best result for `query`, once that is `expected`.
    static bool runInPalette(Desk &desk, const char *query, const char *expected)
    {
        desk.press(Qt::Key_K, Qt::ControlModifier);
        desk.type(QString::fromLatin1(query));
        const QRegularExpression row(QStringLiteral("list item: %1.*\\[selected]").arg(expected));
        if (!qd::test::waitFor([&] { return desk.accessible().contains(row); })) {
            qWarning("%s", qPrintable(desk.accessible().right(1500)));
            return false;
        }
        desk.press(Qt::Key_Return);
        return true;
    }
    static QObject *theme(Desk &desk)
    {
        QQuickItem *shell = desk.item("shell");
        return QQmlExpression(qmlContext(shell), shell, "Theme").evaluate().value<QObject *>();
    }
    struct Binding {
        bool isOfWorkspace = false;
        bool isEnabled = false;
        bool operator==(const Binding &) const = default;
    };
    /// The Shortcut objects of the visible items.
    static void collectBindings(
        const QQuickItem *item, const QObject *workspace, QMultiHash<QKeySequence, Binding> &out)
    {
        if (!item->isVisible())
            return;
        const QObject *owner = item->property("command").value<QObject *>();
        for (owner = owner ? owner : item; owner && owner != workspace;) {
            const auto *const visual = qobject_cast<const QQuickItem *>(owner);
            owner = visual ? visual->parentItem() : owner->parent();
        }
        for (const QObject *child : item->children()) {
            const QKeySequence keys(child->property("sequence").toString());
            if (child->inherits("QQuickShortcut") && !keys.isEmpty())
                out.insert(keys, {owner != nullptr, child->property("enabled").toBool()});
        }
        const QList<QQuickItem *> children = item->childItems();
        for (const QQuickItem *child : children)
            collectBindings(child, workspace, out);
    }
    static double luminance(const QColor &color)
    {
        const auto linear = [](double c) {
            return c <= 0.03928 ? c / 12.92 : std::pow((c + 0.055) / 1.055, 2.4);
        };
        return 0.2126 * linear(color.redF()) + 0.7152 * linear(color.greenF()) +
               0.0722 * linear(color.blueF());
    }
    static double contrast(const QObject *theme, const char *first, const char *second)
    {
        const double a = luminance(theme->property(first).value<QColor>()) + 0.05;
        const double b = luminance(theme->property(second).value<QColor>()) + 0.05;
        return std::max(a, b) / std::min(a, b);
    }
    /// The usable controls below `item` that lack a name, or that Tab reaches neither directly nor
    /// through their list or group.
    static QStringList inaccessibleControls(QQuickItem *item, const QSet<QQuickItem *> &tabStops)
    {
        if (!item->isVisible() || !item->isEnabled())
            return {};
        QStringList problems;
        if (item->inherits("QQuickAbstractButton") || item->inherits("QQuickTextInput") ||
            item->inherits("QQuickComboBox")) {
            const QAccessibleInterface *accessible = QAccessible::queryAccessibleInterface(item);
            const QString name = accessible ? accessible->text(QAccessible::Name) : QString();
            if (name.isEmpty() || accessible->role() == QAccessible::NoRole)
                problems << QStringLiteral("no name: ") + item->metaObject()->className();
            const QQuickItem *stop = item;
            while (stop && !tabStops.contains(const_cast<QQuickItem *>(stop)))
                stop = stop->parentItem();
            // Column headers sort from the table's context menu.
            if (!stop && accessible && accessible->role() != QAccessible::ColumnHeader)
                problems << QStringLiteral("unreachable: ") + name;
            return problems;
        }
        const QList<QQuickItem *> children = item->childItems();
        for (QQuickItem *child : children)
            problems += inaccessibleControls(child, tabStops);
        return problems;
    }

private Q_SLOTS:
    void init() { QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*"))); }

    void closerMatchesRankHigher()
    {
        const FuzzyMatcher matcher("Web");
        int previous = 1001;
        for (const char *text :
             {"web", "web.service", "web-cache", "webhook", "old-web", "cobweb", "w-e-b",
              "wide-job"}) {
            const int score = matcher.score(QString::fromLatin1(text));
            QVERIFY2(score >= 0 && score < previous, text);
            previous = score;
        }
        QCOMPARE(matcher.score(u"bew"), FuzzyMatcher::kNoMatch);
        QCOMPARE(matcher.score(u""), FuzzyMatcher::kNoMatch);
        QVERIFY(FuzzyMatcher("raft go").score(u"Go to Raft") > 0);
        const QString tooLong(FuzzyMatcher::kMaxQueryLength + 1, u'a');
        QCOMPARE(FuzzyMatcher(tooLong).score(tooLong), FuzzyMatcher::kNoMatch);
    }

    void everySubstringMatches()
    {
        QRandomGenerator random(20);
        const QString alphabet = QStringLiteral("abAB1-./Éé中");
        for (int round = 0; round < 2000; ++round) {
            QString text;
            for (int size = random.bounded(1, 30); size > 0; --size)
                text += alphabet.at(random.bounded(alphabet.size()));
            const QString part = text.mid(random.bounded(text.size()), random.bounded(1, 6));
            QVERIFY2(FuzzyMatcher(part.toUpper()).score(text) > 0, qPrintable(part + u' ' + text));
            QCOMPARE(FuzzyMatcher(text).score(text), 1000);
            QCOMPARE(FuzzyMatcher(part + u'z').score(text), FuzzyMatcher::kNoMatch);
        }
    }

    void theIndexHoldsEveryKindOnlyWhileActive()
    {
        Desk desk;
        QVERIFY(desk.connected());
        ObjectIndex index;
        index.setSession(&desk.session());
        index.setActive(true);
        index.setActive(false); // with requests in flight
        index.setActive(true);
        QTRY_VERIFY(!index.isLoading());
        QCOMPARE(index.property("incomplete").toStringList(), QStringList());
        for (const char *kind :
             {"node", "unit", "kube", "container", "image", "key", "channel", "release",
              "updateGroup"}) {
            const QVariantList found = index.search({}, {kind}, 1);
            QVERIFY2(found.size() == 1, kind);
            const QString name = found.first().toMap().value("name").toString();
            QCOMPARE(index.search(name, {}, 3).value(0).toMap().value("name").toString(), name);
        }
        QVERIFY(!index.search("/config/api/limits", {"key"}, 1).isEmpty()); // in a subdirectory
        index.setActive(false);
        QVERIFY(index.search({}, {"kube", "container", "key"}, 1).isEmpty());

        desk.client().failNext("store.get", Error{code::noLeader, "No leader", {}, nullptr});
        index.setActive(true);
        QTRY_COMPARE(index.property("incomplete").toStringList(), QStringList{"key"});
    }

    void thePaletteFindsObjectsAndActsOnThem()
    {
        Desk desk;
        QVERIFY(desk.connected("store"));
        QVERIFY(runInPalette(desk, "node-2", "node-2, Node"));
        QTRY_VERIFY(desk.isShown("nodeDetails"));
        QCOMPARE(desk.session().nodes()->current().value("name").toString(), "node-2");

        QVERIFY(runInPalette(desk, "start billing serv", "Start billing-worker.service"));
        QTRY_VERIFY(desk.client().calls().contains("unit.start billing-worker.service"));
        // The object is recent; its action is not.
        QVERIFY(runInPalette(desk, "", "billing-worker.service, Unit"));

        QVERIFY(runInPalette(desk, "units !web", "Filter Units by !web"));
        QTRY_COMPARE(desk.session().units()->filter(), "!web");

        QVERIFY(runInPalette(desk, "drain node-1", "Drain node-1"));
        QVERIFY(desk.item("planBegin")); // it asks, as the button does
        QCOMPARE(desk.session().nodes()->current().value("name").toString(), "node-1");
        QVERIFY(desk.client().calls().filter("node.drain ").isEmpty());
        desk.press(Qt::Key_Escape);

        QVERIFY(runInPalette(desk, "scale web", "Scale web, Deployment")); // Pods has to load first
        QVERIFY(desk.says("Deployment web in namespace shop"));
        desk.press(Qt::Key_Escape);

        QSignalSpy failed(&desk.session(), &ConsoleSession::failed);
        QVERIFY(runInPalette(desk, "uncordon node-3", "Uncordon node-3"));
        QTRY_COMPARE(failed.size(), 1);
        QCOMPARE(failed.first().first().toString(), "Action not available for node-3");
    }

    void thePaletteOffersNoForbiddenChange()
    {
        Desk desk;
        QVERIFY(desk.connected());
        const auto offers = [&desk](const char *query, const char *result) {
            desk.press(Qt::Key_K, Qt::ControlModifier);
            desk.type(QString::fromLatin1(query));
            const bool isOffered = desk.accessible().contains(QString("list item: ") + result);
            desk.press(Qt::Key_Escape);
            return isOffered;
        };
        QTRY_VERIFY(offers("destroy hello", "Destroy hello") && offers("drain node-3", "Drain"));
        desk.session().setReadOnly(true);
        QVERIFY(!offers("drain node-3", "Drain"));
        desk.session().setReadOnly(false);
        desk.client().setRole(QStringLiteral("viewer"));
        desk.client().connectAgain(QStringLiteral("node-1"));
        QTRY_VERIFY(!desk.session().mayOperate());
        QVERIFY(!offers("destroy hello", "Destroy hello"));
    }

    void noShortcutIsBoundTwice()
    {
        Desk desk;
        QVERIFY(desk.connected());
        const QStringList names = desk.stage.workspaces();
        QStringList conflicts;
        for (const QString &name : names) {
            desk.stage.go(name);
            QQuickItem *const shell = desk.item("shell");
            QMultiHash<QKeySequence, Binding> bindings;
            collectBindings(shell, shell->property("workspace").value<QObject *>(), bindings);
            QVERIFY(bindings.size() > names.size());
            for (const QKeySequence &keys : bindings.uniqueKeys()) {
                // A workspace may share a key among actions that are never enabled together.
                const QList<Binding> all = bindings.values(keys);
                const bool isGlobal =
                    all.contains(Binding{false, true}) || all.contains(Binding{false, false});
                if ((isGlobal ? all.size() : all.count(Binding{true, true})) > 1)
                    conflicts.append(name + ": " + keys.toString());
            }
        }
        QVERIFY2(conflicts.isEmpty(), qPrintable(conflicts.join(", ")));
    }

    void aToastLeavesTheClusterBarVisible()
    {
        Desk desk("normal", {960, 600});
        QVERIFY(desk.connected());
        Q_EMIT desk.session().failed("Cannot stop a.service", "The request timed out.");
        const QQuickItem *const toasts = desk.item("toasts");
        const QQuickItem *const tabs = desk.item("clusterColor")->parentItem();
        QTRY_VERIFY(toasts->height() > 0);
        QVERIFY(toasts->mapToScene({}).y() >= tabs->mapToScene({0, tabs->height()}).y());
    }

    void aDriveFileClicksThroughAMenu()
    {
        Desk desk;
        QVERIFY(desk.connected());
        window::Driver driver(desk.window(), {}, {"click menu item Go", "click menu item Raft"});
        bool played = false;
        driver.play([&played](const Result<void> &result) { played = bool(result); });
        QTRY_VERIFY(played);
        QTRY_VERIFY(desk.isShown("raft"));
    }

    void aButtonHasTheSameRoleWithEveryQt_data()
    {
        QTest::addColumn<QByteArray>("control");
        QTest::addColumn<QString>("role");
        const auto add = [](const QByteArray &type, const char *name, const char *role,
                            const char *declared) {
            QTest::newRow(declared)
                << type + " { Accessible.role: Accessible." + name << QString(role);
        };
        add("AbstractButton", "PageTab", "button", "tab");
        add("AbstractButton", "Link", "button", "link");
        add("AbstractButton", "ColumnHeader", "button", "column header");
        add("UiButton", "CheckBox", "button", "check box");
        add("UiButton", "ButtonMenu", "button", "button menu");
        add("ItemDelegate", "MenuItem", "list item", "menu item");
    }

    void aButtonHasTheSameRoleWithEveryQt()
    {
        QFETCH(const QByteArray, control);
        QFETCH(const QString, role);
        Desk desk;
        QQmlComponent component(qmlEngine(desk.window()));
        component.setData(
            "import QtQuick\nimport QtQuick.Controls.Basic\nimport Quarterdeck\n" + control +
                "; text: 'Probe'; Accessible.name: text; width: 80; height: 30 }",
            {});
        const std::unique_ptr<QObject> probe(component.createWithInitialProperties(
            {{"parent", QVariant::fromValue(desk.window()->contentItem())}}));
        QVERIFY2(probe, qPrintable(component.errorString()));
        QVERIFY2(desk.accessible().contains(" " + role + ": Probe"), qPrintable(desk.accessible()));
        QVERIFY(window::placeOf(desk.window(), role, "Probe"));
    }

    void undoWorksFromTheKeyboardAndTheToast()
    {
        Desk desk;
        QVERIFY(desk.connected());
        QStringList undone;
        for (const char *label : {"Deleted /a", "Deleted /b"})
            desk.session().undoStack()->push(label, [&undone, label](const auto &done) {
                undone << label;
                done(true);
            });
        // No event has been processed since, so the toast cannot have expired.
        QObject *button = desk.stage.item("toastAction");
        QVERIFY(button);
        QMetaObject::invokeMethod(button, "clicked");
        QCOMPARE(undone, QStringList{"Deleted /b"});
        desk.press(Qt::Key_Z, Qt::ControlModifier);
        QTRY_COMPARE(undone.value(1), "Deleted /a");
    }

    void toastsAreLimitedAndStayInTheirView()
    {
        Desk desk;
        QVERIFY(desk.connected());
        Q_EMIT desk.session().failed("Cannot stop a", "Timed out");
        QVERIFY(desk.says("Cannot stop a: Timed out"));
        QVERIFY(desk.item("toastClose")->mapToScene({}).x() < 400); // far from the details
        QTRY_VERIFY((desk.stage.go("raft"), desk.stage.go("nodes"), !desk.isShown("toastClose")));

        Q_EMIT desk.session().notify(Tone::Bad, "Unit failed", "", "unit", "dns.service", "");
        QObject *button = desk.stage.item("toastAction");
        QVERIFY(button);
        QMetaObject::invokeMethod(button, "clicked");
        QVERIFY(desk.isShown("units"));
        for (int i = 0; i < 20; ++i)
            Q_EMIT desk.session().notify(Tone::Bad, QString::number(i), "", "", "", "");
        Q_EMIT desk.session().notify(Tone::Good, "Recovered", "", "", "", "");
        const QString shown = desk.accessible();
        QVERIFY(shown.contains("19: More notifications: 1")); // the latest error stays readable
        QVERIFY(!shown.contains("alert message: 5"));
    }

    void aClickOnAButtonLeavesTheKeysWorking()
    {
        Desk desk;
        QVERIFY(desk.connected("units"));
        desk.session().units()->setCurrentKey("hello.service");
        desk.click("moreActions");
        desk.click("unitDestroy");
        QVERIFY(desk.item("confirmField"));
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(desk.item("unitTable")->hasActiveFocus());
        desk.click("themeToggle");
        desk.press(Qt::Key_Home);
        QTRY_COMPARE(desk.session().units()->currentRow(), 0);
        desk.press(Qt::Key_Q, Qt::ControlModifier);
        QTRY_VERIFY(!desk.window()->isVisible());
    }

    void theLayoutIsRemembered()
    {
        const QTemporaryDir directory;
        qreal paneWidth = 0;
        {
            Desk desk;
            Preferences::instance().setDirectory(directory.path());
            QVERIFY(desk.connected("units"));
            desk.press(Qt::Key_B, Qt::ControlModifier);
            desk.session().units()->setCurrentKey("hello.service");
            const QQuickItem *pane = desk.item("unitDetails");
            (void)desk.window()->grabWindow();
            const QPoint handle = pane->mapToScene({-1, 200}).toPoint();
            const qreal before = pane->width();
            QTest::mousePress(desk.window(), Qt::LeftButton, {}, handle);
            QTest::mouseMove(desk.window(), handle - QPoint(50, 0));
            QTest::mouseMove(desk.window(), handle - QPoint(100, 0));
            QTRY_VERIFY(pane->width() > before + 90);
            QTest::mouseRelease(desk.window(), Qt::LeftButton, {}, handle - QPoint(100, 0));
            paneWidth = pane->width();
            QVERIFY(runInPalette(desk, "language english", "Language: English"));
        }
        Desk desk("normal", {1280, 800}, directory.path());
        QCOMPARE(Preferences::instance().value("language", "").toString(), "en");
        desk.session().connectTo("harbour");
        QTRY_VERIFY(desk.isShown("units"));
        QVERIFY(desk.item("sidebar")->property("collapsed").toBool());
        desk.session().units()->setCurrentKey("hello.service");
        QTRY_COMPARE(desk.item("unitDetails")->width(), paneWidth);
    }

    void colorsHaveEnoughContrast()
    {
        Desk desk;
        QObject *tokens = theme(desk);
        QVERIFY(tokens);
        for (const bool dark : {true, false}) {
            tokens->setProperty("dark", dark);
            for (const char *ground : {"ground", "surface", "raised", "hover", "selected"}) {
                for (const char *ink : {"text", "textMuted", "accent", "green", "warn", "bad"})
                    QVERIFY2(contrast(tokens, ink, ground) >= 4.5, ink);
            }
            QVERIFY(contrast(tokens, "warn", "warnGround") >= 4.5);
            QVERIFY(contrast(tokens, "warnFill", "ground") >= 3);
        }
    }

    void everyControlHasANameAndIsReachableByKeyboard()
    {
        Desk desk;
        QVERIFY(desk.connected());
        QStringList problems;
        const QStringList names = desk.stage.workspaces();
        for (const QString &name : names) {
            desk.stage.go(name);
            QQuickItem *workspace = desk.item(qPrintable(name));
            QVERIFY2(workspace, qPrintable(name));
            (void)desk.window()->grabWindow();
            QSet<QQuickItem *> tabStops;
            for (QQuickItem *stop = workspace->nextItemInFocusChain();
                 stop && !tabStops.contains(stop); stop = stop->nextItemInFocusChain())
                tabStops.insert(stop);
            const QStringList found = inaccessibleControls(workspace, tabStops);
            for (const QString &problem : found)
                problems << name + QStringLiteral(": ") + problem;
            if (desk.accessible().contains("(nameless)"))
                problems << name + QStringLiteral(": an interactive item has no name");
        }
        QVERIFY2(problems.isEmpty(), qPrintable(problems.join(u'\n')));
    }
};

QD_GUI_TEST_MAIN(TestShellWindow)
#include "tst_shell_window.moc"
