// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/clusters/console_session.h"
#include "console/models/clusters/demo_connector.h"
#include "tests/support/proof.h"

#include <QSignalSpy>

using namespace qd;
using namespace qd::models;
using namespace qd::demo;

namespace {

const QString kSsh = QStringLiteral("ssh.service");

/// A window's session over an invented cluster, on a node's own units.
struct Desk {
    DemoConnector connector;
    DemoClock clock;
    ConsoleSession session{connector, clock};
    explicit Desk(const QString &kind = QStringLiteral("normal"))
        : connector(kind)
    {
        session.connectTo(QStringLiteral("harbour"));
    }
    NodeEngine &engine() { return *session.engine(); }
    bool opened(int node = 0)
    {
        const bool known =
            qd::test::waitFor([this] { return session.nodes()->phase() == LiveTable::Ready; });
        engine().setNodeId(session.nodes()->keyAt(node));
        return known && qd::test::waitFor([this] {
                   return engine().units()->phase() == LiveTable::Ready &&
                          engine().jobs()->phase() == LiveTable::Ready;
               });
    }
    bool chosen(const QString &unit)
    {
        engine().units()->setCurrentKey(unit);
        return qd::test::waitFor([this] { return !engine().properties().isEmpty(); });
    }
};

} // namespace

class TestNodeEngine : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aNodesUnitsAndJobsAreShownWhileItIsChosen()
    {
        Desk desk;
        QVERIFY(desk.opened());
        QCOMPARE(desk.engine().choices().size(), 3);
        QCOMPARE(desk.engine().nodeName(), QStringLiteral("node-1"));
        QVERIFY(desk.engine().isNodeReady());
        QVERIFY(desk.engine().units()->rowOf(kSsh) >= 0);
        QCOMPARE(desk.engine().units()->failedCount(), 1);
        QCOMPARE(desk.engine().jobs()->total(), 3);
        QCOMPARE(desk.engine().jobs()->runningCount(), 1);
        QCOMPARE(
            desk.engine().jobs()->cellAt(1, NodeJobsModel::WaitsFor),
            QStringLiteral("postgresql@15-main.service"));
        desk.engine().setNodeId({});
        QCOMPARE(desk.engine().units()->phase(), LiveTable::Idle);
        QCOMPARE(desk.engine().units()->total(), 0);
        QCOMPARE(desk.engine().jobs()->total(), 0);
    }

    void theCurrentUnitIsToldInDetailAgainWhenItChanges()
    {
        Desk desk;
        QVERIFY(desk.opened());
        QVERIFY(desk.chosen(kSsh));
        QCOMPARE(
            desk.engine().properties().value(QStringLiteral("FragmentPath")).toString(),
            QStringLiteral("/lib/systemd/system/ssh.service"));
        QCOMPARE(desk.engine().processes().size(), 6);
        NodeUnit stopped = *desk.connector.client()->engine().unit(kSsh);
        stopped.activeState = QStringLiteral("failed");
        stopped.mainPid = 0;
        desk.connector.client()->setNodeUnit(stopped);
        QTRY_COMPARE(
            desk.engine().properties().value(QStringLiteral("Result")).toString(),
            QStringLiteral("exit-code"));
        QVERIFY(desk.engine().processes().isEmpty());
        desk.engine().units()->setCurrentKey({});
        QVERIFY(desk.engine().properties().isEmpty());
    }

    void aVerbIsAskedForAndSaid()
    {
        Desk desk;
        QVERIFY(desk.opened());
        QSignalSpy done(&desk.session, &ConsoleSession::done);
        QSignalSpy failed(&desk.session, &ConsoleSession::failed);
        desk.engine().act(QStringLiteral("stop"), kSsh);
        QTRY_COMPARE(done.size(), 1);
        QVERIFY(
            desk.connector.client()->calls().contains(QStringLiteral("nodeunit.act ssh.service")));
        desk.engine().act(QStringLiteral("stop"), QStringLiteral("no.service"));
        QTRY_COMPARE(failed.size(), 1);
        QCOMPARE(failed.first().value(0).toString(), QStringLiteral("no.service: stop failed"));
        desk.engine().cancelJob(QStringLiteral("215"));
        QTRY_COMPARE(desk.engine().jobs()->total(), 2);
    }

    void verbsFitTheState()
    {
        Desk desk;
        QVERIFY(desk.opened());
        const auto allows = [&](const char *unit, const char *verb) {
            desk.engine().units()->setCurrentKey(QLatin1String(unit));
            return desk.engine().units()->allows(
                desk.engine().units()->current(), QLatin1String(verb));
        };
        QVERIFY(allows("ssh.service", "stop"));
        QVERIFY(!allows("ssh.service", "start"));
        QVERIFY(allows("ssh.service", "disable"));
        QVERIFY(allows("smartd.service", "reset-failed"));
        QVERIFY(allows("ssh.socket", "enable"));
        QVERIFY(!allows("apt-news.service", "start")); // masked
        QVERIFY(allows("apt-news.service", "unmask"));
        QVERIFY(!allows("system.slice", "mask")); // it has no file
        const QVariantMap aTemplate{{"name", "web@.service"}, {"activeState", "inactive"}};
        QVERIFY(!desk.engine().units()->allows(aTemplate, QStringLiteral("start")));
    }

    void anAgentThatIsBackBeforeAnybodyNoticedIsAskedAgain()
    {
        Desk desk;
        QTRY_COMPARE(desk.session.nodes()->phase(), LiveTable::Ready);
        desk.connector.client()->failNext(
            QStringLiteral("nodeUnits"),
            Error{code::nodeUnreachable, QStringLiteral("Cannot reach node-1."), {}, nullptr});
        desk.engine().setNodeId(desk.session.nodes()->keyAt(0));
        QTRY_COMPARE(desk.engine().units()->phase(), LiveTable::Failed);
        QTRY_COMPARE(desk.engine().units()->phase(), LiveTable::Ready);
    }

    void picturesThatAreWantedBeforeTheUnitsAreThereAreMadeThen()
    {
        Desk desk;
        QTRY_COMPARE(desk.session.nodes()->phase(), LiveTable::Ready);
        desk.engine().setNodeId(desk.session.nodes()->keyAt(0));
        UnitPictures &pictures = *desk.engine().pictures();
        QVERIFY(desk.engine().units()->phase() != LiveTable::Ready);
        pictures.load();
        QCOMPARE(pictures.phase(), UnitPictures::Loading);
        pictures.setRoot(QStringLiteral("default.target"));
        QTRY_COMPARE(pictures.phase(), UnitPictures::Ready);
        QCOMPARE(desk.engine().units()->phase(), LiveTable::Ready);
        QVERIFY(pictures.boxes().size() > 1);
        QVERIFY(!pictures.bars().isEmpty());
        desk.engine().setNodeId(desk.session.nodes()->keyAt(1));
        QCOMPARE(pictures.phase(), UnitPictures::Idle);
        QVERIFY(pictures.bars().isEmpty());
    }

    void aNodeThatCannotBeReachedIsAskedAgainWhenItIsBack()
    {
        Desk desk(QStringLiteral("hostile"));
        QTRY_COMPARE(desk.session.nodes()->phase(), LiveTable::Ready);
        Node lost = desk.connector.client()->data().nodes.at(2);
        desk.engine().setNodeId(lost.id);
        QTRY_COMPARE(desk.engine().units()->phase(), LiveTable::Failed);
        QVERIFY(!desk.engine().isNodeReady());
        QVERIFY(desk.engine().units()->errorText().contains(QStringLiteral("Cannot reach")));
        lost.state = Node::State::Ready;
        desk.connector.client()->setNode(lost);
        QTRY_COMPARE(desk.engine().units()->phase(), LiveTable::Ready);
        QVERIFY(desk.engine().isNodeReady());
    }
};

QD_TEST_MAIN(TestNodeEngine)
#include "tst_node_engine.moc"
