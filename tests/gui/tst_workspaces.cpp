// SPDX-License-Identifier: GPL-3.0-or-later
#include "desk.h"
#include "shared/formats/codec/codec.h"
#include "tests/support/systems.h"

#include <QClipboard>
#include <QImage>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::models;
using qd::test::Desk;

namespace {

/// Who takes part in consensus, as the test says.
class Members : public session::Subscription {
public:
    void tell(int voters, int lost = 0)
    {
        QList<QCborMap> rows;
        for (int i = 0; i < voters; ++i) {
            RaftStatus row;
            row.nodeId = QString::number(i);
            row.nodeName = QStringLiteral("node-%1").arg(i);
            row.role = i == 0 ? Node::Role::Leader : Node::Role::Follower;
            row.reachable = i < voters - lost;
            rows.append(codec::toCbor(row));
        }
        Q_EMIT reset(rows);
    }
};

/// Time passes for the cluster, a second a step.
void live(Desk &desk, int from, int to)
{
    for (int second = from; second < to; ++second) {
        desk.connector.clock().advance(1000);
        desk.connector.clock().advanceWall(1000);
        desk.client().tick(second);
        desk.session().raft()->flush();
        if (second == 0)
            desk.session().raftHistory()->clear(); // what was there before is not of this story
        desk.session().raftHistory()->sample();
    }
}

/// The numbers of the list items, in the order in which a screen reader comes to them.
QList<int> numbersIn(const QString &accessible)
{
    QList<int> out;
    static const QRegularExpression item(
        QStringLiteral("^ *list item: .*?(\\d+)$"), QRegularExpression::MultilineOption);
    for (auto it = item.globalMatch(accessible); it.hasNext();)
        out.append(it.next().captured(1).toInt());
    return out;
}

int colorsIn(const QImage &image)
{
    QSet<QRgb> seen;
    for (int y = 0; y < image.height(); y += 2) {
        for (int x = 0; x < image.width(); x += 2)
            seen.insert(image.pixel(x, y));
    }
    return int(seen.size());
}

/// The window on the Updates workspace.
class UpdatesDesk : public Desk {
public:
    using Desk::Desk;

    bool open(const QString &headline = "1 of 3 nodes run 1.4.0")
    {
        if (!connected())
            return false;
        stage.go("updates");
        return says(headline);
    }
    bool lacks(const QString &text)
    {
        return qd::test::waitFor([&] { return !accessible().contains(text); });
    }
    /// Clicks a dialog's button, and waits until the dialog has closed.
    bool finish(const char *button)
    {
        click(button);
        return qd::test::waitFor([&] { return !isShown(button); });
    }
    QCborValue sent(const QString &method, const QString &field)
    {
        return client().lastRequest(method).value(field);
    }
};

} // namespace

/// A script that prints as much as a test wants.
class Flood final : public ScriptRunner {
public:
    void start(const QString &, const QString &) override {}
    void stop() override {}
    void print(int lines)
    {
        for (int i = 0; i < lines; ++i)
            Q_EMIT output(QString::number(i), Kind::Print);
    }
};

/// Raft, Store and Script: each one's main acts and states.
class TestWorkspaces : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aMachinesPartInTheClusterIsShown()
    {
        QD_PROVES("E17");
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_1, Qt::ControlModifier);
        const auto choose = [&](qsizetype row, Node::Role role) {
            Node node = desk.client().data().nodes.at(row);
            node.role = role;
            desk.client().setNode(node);
            desk.session().nodes()->flush();
            desk.session().nodes()->setCurrentKey({});
            desk.session().nodes()->setCurrentKey(node.id);
        };
        choose(0, Node::Role::Follower);
        QVERIFY(desk.says(QStringLiteral("Voter: yes")));
        QVERIFY(desk.says(QStringLiteral("Write quorum: counted")));
        QVERIFY(desk.says(QStringLiteral("Store: full replica")));
        QVERIFY(desk.says(QStringLiteral("Join token: required")));
        choose(1, Node::Role::Learner);
        QVERIFY(desk.says(QStringLiteral("Voter: not yet")));
        QVERIFY(desk.says(QStringLiteral("Write quorum: not counted")));
        choose(2, Node::Role::Proxy);
        QVERIFY(desk.says(QStringLiteral("Voter: no")));
        QVERIFY(desk.says(QStringLiteral("Store: no replica")));
        QVERIFY(desk.says(QStringLiteral("Join token: not required")));
    }

    void raftShowsWhoLeadsAndHowFarEachLogIs()
    {
        Desk desk("normal", {1280, 1300});
        QVERIFY(desk.connected());
        desk.press(Qt::Key_3, Qt::ControlModifier);
        desk.click("raft.figures");
        live(desk, 0, 40);
        QVERIFY(desk.says(QStringLiteral("Leader: node-1")));
        QVERIFY(desk.says(QStringLiteral("3 of 3 members reachable, quorum is 2")));
        QVERIFY(desk.says(QStringLiteral("node-3, follower")));
        QVERIFY(desk.says(QStringLiteral("830 behind")));
        QVERIFY(desk.says(QStringLiteral("none in the last 10 minutes")));
        live(desk, 40, 44);
        QVERIFY(desk.says(QStringLiteral("Leader: none")));
        QVERIFY(desk.says(QStringLiteral("writes are blocked")));
        QVERIFY(desk.says(QStringLiteral("unreachable")));
        live(desk, 44, 70);
        QVERIFY(desk.says(QStringLiteral("Leader: node-2")));
        const auto elected =
            QDateTime::fromMSecsSinceEpoch(desk.connector.clock().wallUs() / 1000 - 24'000);
        QVERIFY(desk.says("1 election, at " + elected.toString("HH:mm:ss") + ": node-2 in term 4"));
        // The charts are there in the picture, not only in the words.
        QQuickItem *panel = desk.item("electionPanel");
        QVERIFY(panel != nullptr);
        const QRectF place = panel->mapRectToScene(panel->boundingRect());
        QVERIFY(colorsIn(desk.window()->grabWindow().copy(place.toRect())) > 12);
    }

    void theTimeOfACommitIsDrawn()
    {
        QD_PROVES("E95");
        Desk desk(QStringLiteral("normal"), {1280, 1800}); // the charts are the last below
        QVERIFY(desk.connected());
        desk.press(Qt::Key_3, Qt::ControlModifier);
        desk.click("raft.figures");
        live(desk, 0, 40);
        const QString now = QString::number(desk.client().data().raft[0].commitMs, 'f', 1);
        QVERIFY(desk.says(QStringLiteral("Commit latency, now %1 ms").arg(now)));
        QQuickItem *panel = desk.item("commitTrend");
        QVERIFY(panel != nullptr);
        QCOMPARE(panel->property("note").toString(), QStringLiteral("to a quorum of 2"));
        live(desk, 40, 44); // nobody leads: nothing is committed
        QVERIFY(desk.says(QStringLiteral("Commit latency, now –")));
    }

    void anUnwiseNumberOfVotersIsSaid_data()
    {
        QTest::addColumn<int>("voters");
        QTest::addColumn<QString>("advice");
        const auto row = [](int voters, const char *advice) {
            QTest::addRow("%d", voters) << voters << QString::fromLatin1(advice);
        };
        row(3, "");
        row(4, "4 voters tolerate no more failures than 3. Use an odd number.");
        row(7, "");
        row(9, "With 9 voters, each write waits for 5 of them. Use at most 7.");
    }
    void anUnwiseNumberOfVotersIsSaid()
    {
        QD_PROVES("E18");
        QFETCH(int, voters);
        QFETCH(QString, advice);
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_3, Qt::ControlModifier);
        auto source = std::make_unique<Members>();
        Members *members = source.get();
        desk.session().raft()->attach(std::move(source));
        members->tell(voters);
        QTRY_COMPARE(desk.session().raft()->total(), voters);
        QTRY_COMPARE(desk.isShown("raftAdvice"), !advice.isEmpty());
        if (!advice.isEmpty())
            QCOMPARE(desk.textOf("raftAdvice"), advice);
    }

    void thatOneMoreLossStopsTheClusterIsSaid()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_3, Qt::ControlModifier);
        auto source = std::make_unique<Members>();
        Members *members = source.get();
        desk.session().raft()->attach(std::move(source));
        members->tell(5, 1);
        QTRY_COMPARE(desk.session().raft()->reachableCount(), 4);
        QVERIFY(!desk.isShown("raftAdvice"));
        members->tell(5, 2);
        QTRY_VERIFY(desk.isShown("raftAdvice"));
        QCOMPARE(
            desk.textOf("raftAdvice"),
            QStringLiteral("3 of 5 voters are reachable. One more failure loses the quorum."));
    }

    void raftsScaleIsTheNewestEntriesOrTheWholeLog()
    {
        Desk desk("normal", {1280, 1300});
        QVERIFY(desk.connected());
        desk.press(Qt::Key_3, Qt::ControlModifier);
        desk.click("raft.figures");
        live(desk, 0, 5);
        QQuickItem *logs = desk.item("logPanel");
        QVERIFY(logs != nullptr);
        const double last = logs->property("last").toDouble();
        QCOMPARE(logs->property("from").toDouble(), last - 2000); // twice a lag of 830, rounded
        desk.press(Qt::Key_W);
        QTRY_COMPARE(logs->property("from").toDouble(), 10'001.0);
        desk.press(Qt::Key_W);
        QTRY_COMPARE(logs->property("from").toDouble(), last - 2000);
    }

    void statesOfAViewAreSaid_data()
    {
        QTest::addColumn<QString>("kind");
        QTest::addColumn<QString>("workspace");
        QTest::addColumn<QString>("text");
        const auto row = [](const char *name, const char *kind, const char *workspace,
                            const char *text) {
            QTest::newRow(name) << QString::fromLatin1(kind) << workspace
                                << QString::fromLatin1(text);
        };
        row("raft loading", "loading", "raft", "Loading members");
        row("raft failing", "failing", "raft", "Cannot load members");
        row("raft empty", "empty", "raft", "No members");
        row("store loading", "loading", "store", "Loading the store");
        row("store failing", "failing", "store", "Cannot read the store");
        row("store empty", "empty", "store", "The store is empty");
        row("script", "empty", "script", "Nothing has run yet");
        row("services loading", "loading", "services", "Loading the store");
        row("services failing", "failing", "services", "Cannot read the registrations");
        row("services empty", "empty", "services", "No registrations");
        row("services", "normal", "services", "2 of 2 registered");
    }
    void statesOfAViewAreSaid()
    {
        QFETCH(QString, kind);
        QFETCH(QString, workspace);
        QFETCH(QString, text);
        Desk desk(kind);
        desk.session().connectTo(QStringLiteral("harbour"));
        desk.stage.go(workspace);
        QVERIFY2(desk.says(text), qPrintable(desk.accessible()));
    }

    void theStoreIsWalkedByKeys()
    {
        Desk desk;
        QVERIFY(desk.connected());
        StoreTree &tree = *desk.session().store();
        desk.press(Qt::Key_4, Qt::ControlModifier);
        QTRY_VERIFY(desk.item("storeTree")->hasActiveFocus());
        desk.press(Qt::Key_Down);
        QTRY_COMPARE(tree.currentKey(), QStringLiteral("/config"));
        desk.press(Qt::Key_Right); // opens
        QTRY_VERIFY(tree.count() > 5);
        desk.press(Qt::Key_Right); // enters
        QCOMPARE(tree.currentKey(), QStringLiteral("/config/api"));
        desk.press(Qt::Key_Return);
        QTRY_COMPARE(tree.keyAt(2), QStringLiteral("/config/api/limits"));
        desk.press(Qt::Key_Down);
        QTRY_VERIFY(desk.textOf("value").contains(QStringLiteral("\"burst\": 40"))); // JSON fits it
        desk.press(Qt::Key_V);
        QTRY_VERIFY(desk.textOf("value").startsWith(QStringLiteral("000000  7b")));
        desk.press(Qt::Key_V);
        QTRY_VERIFY(desk.textOf("value").startsWith(QStringLiteral("{\"requestsPerSecond\"")));
        desk.press(Qt::Key_C, Qt::ControlModifier);
        QVERIFY(QGuiApplication::clipboard()->text().startsWith(QStringLiteral("{\"requests")));
        desk.press(Qt::Key_Left); // up
        QCOMPARE(tree.currentKey(), QStringLiteral("/config/api"));
        desk.press(Qt::Key_Left); // closes
        QCOMPARE(tree.keyAt(2), QStringLiteral("/config/ingress"));
        // What another writes meanwhile is seen.
        desk.client().setKey(QStringLiteral("/motd"), "The sea is calm.");
        tree.setCurrentKey(QStringLiteral("/motd"));
        QTRY_COMPARE(desk.textOf("value"), QStringLiteral("The sea is calm."));
    }

    void theStoresFilterAndThePathToAKey()
    {
        Desk desk;
        QVERIFY(desk.connected());
        StoreTree &tree = *desk.session().store();
        desk.press(Qt::Key_4, Qt::ControlModifier);
        QTRY_VERIFY(desk.item("storeTree")->hasActiveFocus());
        desk.press(Qt::Key_Slash);
        QTRY_VERIFY(desk.item("storeFilter")->hasActiveFocus());
        desk.type(QStringLiteral("motd"));
        QTRY_COMPARE(tree.count(), 1);
        desk.press(Qt::Key_Escape);
        QTRY_COMPARE(tree.count(), 5);
        desk.press(Qt::Key_Slash);
        QTRY_VERIFY(desk.item("storeFilter")->hasActiveFocus());
        desk.type(QStringLiteral("/_coreos.com/fleet"));
        desk.press(Qt::Key_Return);
        QTRY_COMPARE(tree.currentKey(), QStringLiteral("/_coreos.com/fleet"));
        QVERIFY(desk.item("storeTree")->hasActiveFocus());
        desk.press(Qt::Key_Slash);
        QTRY_VERIFY(desk.item("storeFilter")->hasActiveFocus());
        desk.type(QStringLiteral("/not/there"));
        desk.press(Qt::Key_Return);
        QVERIFY(desk.says(QStringLiteral("Key not found: /not/there")));
    }

    void aScriptIsWrittenRunAndStopped()
    {
        Desk desk;
        QVERIFY(desk.connected());
        ScriptConsole &script = *desk.session().script();
        desk.press(Qt::Key_5, Qt::ControlModifier);
        QTRY_VERIFY(desk.item("scriptEditor")->hasActiveFocus());
        desk.press(Qt::Key_A, Qt::ControlModifier);
        desk.type(QStringLiteral("while (true) {}"));
        QTRY_COMPARE(script.text(), QStringLiteral("while (true) {}"));
        desk.press(Qt::Key_Return, Qt::ControlModifier);
        QVERIFY(script.isRunning());
        QVERIFY(desk.says(QStringLiteral("Running")));
        QVERIFY(desk.says(QStringLiteral("127.0.0.12")));
        desk.click("stopScript");
        QTRY_VERIFY(!script.isRunning());
        QVERIFY(desk.says(QStringLiteral("error: stopped")));
        QCOMPARE(script.text(), QStringLiteral("while (true) {}")); // the keys were acts, not text
        desk.press(Qt::Key_A, Qt::ControlModifier);
        desk.type(QStringLiteral("1;"));
        desk.press(Qt::Key_Return, Qt::ControlModifier);
        QTRY_COMPARE(script.status(), 0);
        QVERIFY(desk.says(QStringLiteral("Done")));
    }

    void theEndOfAFloodIsInSight()
    {
        Desk desk;
        QVERIFY(desk.connected());
        ScriptConsole &script = *desk.session().script();
        desk.press(Qt::Key_5, Qt::ControlModifier);
        auto owned = std::make_unique<Flood>();
        Flood &flood = *owned;
        script.setRunner(std::move(owned));
        script.run();
        flood.print(ScriptConsole::kCapacity);
        QTRY_COMPARE(script.count(), ScriptConsole::kCapacity);
        QVERIFY(desk.says(QStringLiteral("list item: %1\n").arg(ScriptConsole::kCapacity - 1)));
        // One batch that replaces all that is shown, and the reason at its end.
        flood.print(2 * ScriptConsole::kCapacity);
        Q_EMIT flood.output(QStringLiteral("the script was stopped"), Flood::Kind::Error);
        Q_EMIT flood.finished(1);
        QVERIFY(desk.says(QStringLiteral("error: the script was stopped")));
        QVERIFY(desk.says(QStringLiteral("Earlier lines dropped")));
        const QList<int> heard = numbersIn(desk.accessible());
        QVERIFY(heard.size() > 10);
        QVERIFY(std::is_sorted(heard.cbegin(), heard.cend()));
    }

    void theEndOfALongLogIsInSight()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_2, Qt::ControlModifier);
        desk.session().units()->setCurrentKey(QStringLiteral("hello.service"));
        LogWindow &log = *desk.session().log();
        QTRY_VERIFY(log.count() > 0);
        const auto say = [&desk](int times) {
            JournalLine line;
            line.unit = QStringLiteral("hello.service");
            line.time = demo::DemoData::moment();
            for (int i = 1; i <= times; ++i) {
                line.message = QStringLiteral("line %1").arg(i);
                desk.client().log(line);
            }
        };
        say(LogWindow::kCapacity);
        QTRY_COMPARE(log.count(), LogWindow::kCapacity);
        constexpr int kLast = 2 * LogWindow::kCapacity;
        say(kLast);
        QVERIFY(desk.says(QStringLiteral("line %1\n").arg(kLast)));
        const QList<int> heard = numbersIn(desk.accessible());
        QVERIFY(heard.size() > 10);
        QVERIFY(std::is_sorted(heard.cbegin(), heard.cend()));
    }

    void aScriptsErrorLeadsToItsLine()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_5, Qt::ControlModifier);
        QTRY_VERIFY(desk.item("scriptEditor")->hasActiveFocus());
        desk.session().script()->setText(QStringLiteral("one;\ntwo;\nthree;\nthrow 1;\nfive;\n"));
        desk.click("runScript");
        QVERIFY(desk.says(QStringLiteral("error: untitled.js:4: Error: the API is gone")));
        QVERIFY(desk.says(QStringLiteral("Line 4: Error: the API is gone")));
        desk.press(Qt::Key_F8);
        auto *area = desk.item("scriptEditor")->property("area").value<QQuickItem *>();
        QVERIFY(area != nullptr);
        QTRY_COMPARE(area->property("cursorPosition").toInt(), 17);
        desk.type(QStringLiteral("x"));
        QVERIFY(desk.session().script()->marks().isEmpty());
    }

    void aLostConnectionIsSaidAndKeepsTheViews()
    {
        Desk desk;
        QVERIFY(desk.connected());
        desk.press(Qt::Key_4, Qt::ControlModifier);
        QVERIFY(desk.says(QStringLiteral("motd")));
        desk.client().loseConnection(QStringLiteral("node-1 is gone"));
        QVERIFY(desk.says(QStringLiteral("Connection lost.")));
        QVERIFY(desk.says(QStringLiteral("Not live")));
        QVERIFY(desk.says(QStringLiteral("motd")));
        desk.client().connectAgain(QStringLiteral("node-3"));
        QTRY_VERIFY(!desk.accessible().contains(QStringLiteral("Connection lost.")));
        QTRY_VERIFY(!desk.accessible().contains(QStringLiteral("Not live")));
        QVERIFY(desk.says(QStringLiteral("on node-3")));
    }

    void hostileNamesBreakNothing_data()
    {
        QTest::addColumn<QString>("workspace");
        for (const char *name : {"nodes", "units", "raft", "store", "script"})
            QTest::newRow(name) << name;
    }
    void hostileNamesBreakNothing()
    {
        QFETCH(QString, workspace);
        QTest::failOnWarning(QRegularExpression(QStringLiteral("qrc:.*")));
        Desk desk(QStringLiteral("hostile"), {960, 600});
        QVERIFY(desk.connected());
        desk.stage.go(workspace);
        desk.session().store()->goTo(QStringLiteral("/<b>markup</b>"));
        desk.session().units()->setCurrentKey(desk.session().units()->keyAt(2));
        desk.press(Qt::Key_T, Qt::ControlModifier | Qt::ShiftModifier);
        QVERIFY(!desk.window()->grabWindow().isNull());
        if (workspace == QLatin1String("store"))
            QTRY_COMPARE(desk.textOf("value"), QStringLiteral("<h1>big</h1>"));
    }

    void aRolloutIsPromotedAndTuned()
    {
        QD_PROVES("U172");
        UpdatesDesk desk("normal", {1280, 1100}); // notifications must not cover the groups
        QVERIFY(desk.open());
        QVERIFY(desk.says("Downloading 62%"));
        QVERIFY(desk.says("1 rolled back"));
        desk.click("promote-alpha");
        QVERIFY(desk.says("Promote 1.5.0 to beta?"));
        QVERIFY(desk.client().lastRequest("channel.promote").isEmpty());
        QVERIFY(desk.finish("askButton"));
        QCOMPARE(desk.sent("channel.promote", "to").toString(), "beta");
        QCOMPARE(desk.sent("channel.promote", "force"), QCborValue(false));
        QCOMPARE(desk.sent("channel.promote", "version").toString(), "1.5.0");

        desk.client().failNext("group.set", {code::badInput, "Unknown time zone", {}, {}});
        desk.click("policy-stable");
        desk.click("submitButton");
        QVERIFY(desk.says("Unknown time zone"));
        QVERIFY(desk.finish("submitButton"));
        QCOMPARE(desk.sent("group.set", "maxFailures"), QCborValue(2));
        QCOMPARE(desk.sent("group.set", "channel").toString(), "stable");

        desk.click("pin-stable");
        QVERIFY(desk.says("Nodes: node-1, node-2, node-3"));
        desk.press(Qt::Key_Down);
        QVERIFY(desk.finish("submitButton"));
        QCOMPARE(desk.sent("group.pin", "version").toString(), "1.5.0");
        QCOMPARE(desk.sent("group.pin", "allowDowngrade"), QCborValue(false));

        desk.client().setRole("operator");
        desk.client().connectAgain("node-1");
        QTRY_VERIFY(!desk.item("pin-stable")->isEnabled());
        QVERIFY(desk.item("pause-stable")->isEnabled());
        desk.client().loseConnection("closed");
        QVERIFY(desk.says("Up to date (last known)"));
        QVERIFY(!desk.item("pause-stable")->isEnabled());
    }

    void aPinnedNodeDoesNotCountForItsChannel()
    {
        UpdatesDesk desk;
        QVERIFY(desk.open() && !desk.accessible().contains("Pinned, or no channel"));
        const QCborMap group{
            {"name", "stable"},
            {"channel", "stable"},
            {"pinnedVersion", "1.3.2"},
            {"targetVersion", "1.3.2"}};
        desk.client().publish("updateGroups", {group}, {});
        QVERIFY(desk.says("Pinned, or no channel"));
        QCOMPARE(desk.accessible().count("text: No nodes"), 3);
    }

    void aFailedReleaseIsWithdrawnCancelledOrForced()
    {
        UpdatesDesk desk("normal", {1280, 1100});
        QVERIFY(desk.open());
        const QCborMap channel{
            {"name", "alpha"},
            {"version", "1.5.0"},
            {"next", "beta"},
            {"failure", "a rolled back"}};
        const QCborMap group{
            {"name", "alpha"},
            {"channel", "alpha"},
            {"targetVersion", "1.5.0"},
            {"state", "Halted"}};
        desk.client().publish("updateChannels", {channel}, {});
        desk.client().publish("updateGroups", {group}, {});
        QVERIFY(desk.says("The rollout of 1.5.0 in alpha is halted."));
        desk.click("promote-alpha");
        QVERIFY(desk.says("This release has failed: a rolled back."));
        QVERIFY(desk.finish("askButton"));
        QCOMPARE(desk.sent("channel.promote", "force"), QCborValue(true));
        desk.click("withdraw-alpha");
        QVERIFY(desk.finish("askButton"));
        QCOMPARE(desk.sent("release.withdraw", "version").toString(), "1.5.0");
        desk.click("cancel-alpha");
        QVERIFY(desk.finish("askButton"));
        QCOMPARE(desk.sent("group.cancel", "name").toString(), "alpha");
    }

    void aPackageVersionIsPublishedAndANodeRebooted()
    {
        UpdatesDesk desk;
        QVERIFY(desk.open());
        desk.click("updates.publishPackage");
        QVERIFY(desk.says("from their apt sources"));
        desk.type("0.2.0+git1\t");
        desk.press(Qt::Key_Down);
        QVERIFY(desk.finish("submitButton"));
        QCOMPARE(desk.sent("release.publishPackage", "version").toString(), "0.2.0+git1");
        QCOMPARE(desk.sent("release.publishPackage", "channel").toString(), "alpha");

        desk.press(Qt::Key_2);
        QVERIFY(desk.item("nodeUpdateTable"));
        desk.press(Qt::Key_Down);
        desk.click("updates.reboot");
        QVERIFY(desk.says("Reboot this node?"));
        desk.type(desk.client().data().nodes[0].name);
        desk.click("confirmButton");
        QTRY_COMPARE(desk.client().calls().count("update.reboot"), 1);
        QCOMPARE(desk.sent("update.reboot", "node").toString(), desk.client().data().nodes[0].id);
    }

    void aNodeWithoutAnUpdateStateIsCounted()
    {
        UpdatesDesk desk;
        QVERIFY(desk.connected("updates"));
        QVERIFY(desk.says("1 of 3 nodes run"));
        QVERIFY(!desk.accessible().contains("unknown update state"));
        desk.client().publish("nodeUpdates", {}, {desk.session().nodes()->keyAt(0)});
        QVERIFY(desk.says("Nodes with an unknown update state: 1"));
    }

    void nodesRollBackAndReportEachFailure()
    {
        UpdatesDesk desk;
        QVERIFY(desk.open());
        desk.press(Qt::Key_2);
        QVERIFY(desk.item("nodeUpdateTable"));
        desk.press(Qt::Key_Down);
        desk.click("rollBack");
        QVERIFY(desk.says("It reboots from 1.4.0 into 1.3.2."));
        QVERIFY(desk.finish("askButton"));
        QCOMPARE(desk.sent("update.rollback", "node").toString(), desk.client().data().nodes[0].id);

        desk.click("editSetting2");
        QVERIFY(desk.says("Edit maintenance window"));
        desk.type("03:00\t1h\t");
        desk.press(Qt::Key_Down); // all nodes
        desk.click("submitButton");
        QVERIFY(desk.says("node-3: Cannot write update.conf"));
        QCOMPARE(desk.client().calls().count("update.configure"), 3);
        QCOMPARE(desk.sent("update.configure", "windowLength").toString(), "1h");
        QVERIFY(desk.sent("update.configure", "strategy").isUndefined());
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(!desk.isShown("submitButton"));

        desk.item("nodeUpdateTable")->forceActiveFocus();
        desk.press(Qt::Key_End);
        QVERIFY(desk.says("Cannot roll back: 1.4.0 in USR-B has never booted successfully."));
        QVERIFY(!desk.item("rollBack")->isEnabled());

        QList<QCborMap> rows;
        for (int i = 0; i < 1'000; ++i) {
            rows.append(QCborMap::fromVariantMap(
                {{"id", QString::number(i)},
                 {"nodeName", QStringLiteral("big-%1").arg(i)},
                 {"group", "stable"},
                 {"version", "1.4.0"},
                 {"state", "UpToDate"},
                 {"stale", i < 10}}));
        }
        desk.client().publish("nodeUpdates", rows, {});
        desk.press(Qt::Key_1);
        QVERIFY(desk.says("991 of 1003 nodes run 1.4.0"));
        QVERIFY(desk.says("10 unreachable"));
        QVERIFY(desk.says("button: node-3")); // it rolled back, so it is among the tiles
    }

    void aFailedReadAndAFailedUploadAreExplained()
    {
        UpdatesDesk desk;
        QVERIFY(desk.connected());
        desk.client().failNext("releases", {code::io, "The store failed", {}, {}});
        desk.stage.go("updates");
        QVERIFY(desk.says("Cannot read the update state"));
        desk.stage.go("nodes");
        desk.stage.go("updates");
        QVERIFY(desk.says("1 of 3 nodes run"));

        QTemporaryDir directory;
        desk.click("publishRelease");
        QVERIFY(desk.says("Publish a release"));
        desk.type(directory.filePath("r") + '\n');
        QVERIFY(desk.says(qt_error_string(ENOENT)));
        QFile file(directory.filePath("r"));
        QVERIFY(file.open(QIODevice::WriteOnly) && file.write("release") == 7 && file.flush());
        QVERIFY(desk.finish("submitButton"));
        QVERIFY(desk.says("Publishing r"));
        QTRY_COMPARE(desk.client().stream("release.publish")->written, "release");
        Q_EMIT desk.client().stream("release.publish")->ended({code::denied, "Unsigned", {}, {}});
        QVERIFY(desk.says("Cannot publish r"));
        QVERIFY(desk.says("Unsigned"));
    }

    void aButaneConfigIsAppliedOnceAndItsWarningsAreShown()
    {
        UpdatesDesk desk;
        QVERIFY(desk.open());
        desk.press(Qt::Key_5);
        desk.click("userDataText");
        desk.type("{variant: fcos, version: 1.5.0}");
        QVERIFY(desk.says("Apply on node"));
        desk.click("saveUserData");
        QVERIFY(desk.says("The node applies it now, once"));
        QVERIFY(desk.finish("submitButton"));
        QVERIFY(desk.says("Warnings: 1"));
        QVERIFY(desk.says("The demo cluster changes no node"));
    }

    void userDataIsCheckedAndNeverLostSilently()
    {
        UpdatesDesk desk;
        QVERIFY(desk.open());
        desk.press(Qt::Key_5);
        desk.click("loadUserData");
        QVERIFY(desk.says("Line 9: unrecognized key"));
        QVERIFY(desk.says("/etc/coreos/update.conf: mode 0644"));
        QMetaObject::invokeMethod(desk.item("userDataText"), "goToLine", Q_ARG(int, 5));
        QVERIFY(desk.says("coreos.update.group: string, sets GROUP"));
        desk.type("#");
        QVERIFY(desk.says("Unsaved changes"));
        QVERIFY(desk.lacks("/etc/coreos/update.conf: mode 0644"));
        const QString text = desk.textOf("userDataText");

        desk.window()->close();
        QVERIFY(desk.says("harbour: Unsaved cloud-config"));
        QVERIFY(desk.window()->isVisible());
        desk.press(Qt::Key_Escape);
        QTRY_VERIFY(!desk.isShown("askButton"));
        desk.session().disconnectFrom();
        QVERIFY(desk.open("Unsaved changes"));
        QCOMPARE(desk.textOf("userDataText"), text);

        QTemporaryDir directory;
        desk.click("saveUserDataFile");
        QVERIFY(desk.says("Save user data to a file"));
        desk.type(directory.filePath("u"));
        QVERIFY(desk.finish("submitButton"));
        QVERIFY(desk.lacks("Unsaved changes"));
        QFile file(directory.filePath("u"));
        QVERIFY(file.open(QIODevice::ReadOnly));
        QCOMPARE(file.readAll(), text.toUtf8());
        QVERIFY(qd::test::isPrivate(file.fileName()));
    }
};

QD_GUI_TEST_MAIN(TestWorkspaces)
#include "tst_workspaces.moc"
