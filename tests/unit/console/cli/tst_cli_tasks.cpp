// SPDX-License-Identifier: GPL-3.0-or-later
// qdctl where it asks for what takes its time: cordon, drain, rebalance, rollout.
#include "tests/support/proof.h"
#include "tests/unit/console/cli/fake_client.h"

#include <QTemporaryDir>
#include <QTemporaryFile>

using namespace qd;
using namespace qd::test;

namespace {

Node node(const char *name)
{
    Node out;
    out.id = s("0123456789abcdef") + s(name);
    out.name = s(name);
    out.address = s("10.0.0.1");
    out.state = Node::State::Ready;
    return out;
}

} // namespace

class TestCliTasks : public QObject {
    Q_OBJECT

    std::shared_ptr<FakeClient> m_client;

    void tellTask(const FleetTask &task)
    {
        Q_EMIT m_client->live.value(s("fleetTasks"))->changed({codec::toCbor(task)}, {});
    }
    /// n1 is drained, and n2 is there.
    FleetTask beginDrain()
    {
        const QList<Node> nodes{node("n1"), node("n2")};
        m_client->answers.insert(s("node.list"), listAnswer(9, codec::listToCbor(nodes)));
        FleetTask task;
        task.id = nodes.first().id;
        task.kind = FleetTask::Kind::Drain;
        task.since = QDateTime::fromMSecsSinceEpoch(1'700'000'000'000, Qt::UTC);
        m_client->answers.insert(s("node.sites"), QCborMap{{s("items"), QCborArray()}});
        m_client->answers.insert(s("fleet.plan"), codec::toCbor(task));
        m_client->answers.insert(s("node.drain"), codec::toCbor(task));
        return task;
    }

private Q_SLOTS:
    void init() { m_client = std::make_shared<FakeClient>(); }

    void aNodeIsCordoned()
    {
        Node cordoned = node("n1");
        cordoned.cordon = Node::Cordon::Cordoned;
        m_client->answers.insert(
            s("node.list"), listAnswer(9, codec::listToCbor<Node>({cordoned})));
        m_client->answers.insert(s("node.cordon"), codec::toCbor(FleetTask{}));
        m_client->answers.insert(s("node.uncordon"), codec::toCbor(FleetTask{}));
        Shell shell(m_client);
        QCOMPARE(shell.run(words("node cordon n1")), 0);
        QCOMPARE(shell.lines(), QStringList{s("n1 cordoned")});
        QCOMPARE(m_client->asked.last().params.value(s("nodeId")).toString(), cordoned.id);
        Shell list(m_client);
        QCOMPARE(list.run(words("node list")), 0);
        QVERIFY(list.lines().at(1).startsWith(s("n1    Ready, cordoned  10.0.0.1")));
        Shell back(m_client);
        QCOMPARE(back.run(words("node uncordon n1")), 0);
        QCOMPARE(back.lines(), QStringList{s("n1 uncordoned")});
    }

    void aDrainIsToldLineByLine()
    {
        const Node two = node("n2");
        FleetTask task = beginDrain();
        Shell shell(m_client);
        shell.start(words("node drain n1 --deadline 10m"));
        QTRY_VERIFY(m_client->live.contains(s("fleetTasks")));
        QCOMPARE(m_client->asked.last().params.value(s("deadline")).toInteger(), 600);
        task.moves = {
            {s("db.service"), task.id, {}, UnitMove::State::Blocked, s("n2: no disk")},
            {s("web.service"), task.id, two.id, UnitMove::State::Moving, {}}};
        tellTask(task);
        tellTask(task); // nothing new
        task.moves[1].state = UnitMove::State::Moved;
        tellTask(task);
        QCOMPARE(
            shell.lines(), (QStringList{
                               s("db.service cannot move: n2: no disk"),
                               s("web.service is moving to n2"), s("web.service is on n2")}));
        QCOMPARE(shell.status, -1);
        task.stage = FleetTask::Stage::DeadlinePassed;
        tellTask(task);
        QCOMPARE(shell.await(), 1);
        QCOMPARE(
            shell.err,
            QByteArray("qdctl: n1 was not drained in time: db.service (n2: no disk).\n"));
    }

    void aDrainIsDoneOrOnlyAskedFor()
    {
        FleetTask task = beginDrain();
        Shell shell(m_client);
        shell.start(words("node drain n1"));
        QTRY_VERIFY(m_client->live.contains(s("fleetTasks")));
        task.stage = FleetTask::Stage::Done;
        tellTask(task);
        QCOMPARE(shell.await(), 0);
        QCOMPARE(shell.lines(), QStringList{s("n1 is drained")});
        Shell wrong(m_client);
        QCOMPARE(wrong.run(words("node drain n1 --deadline soon")), 2);
        Shell hasty(m_client);
        QCOMPARE(hasty.run(words("node drain n1 --no-wait")), 0);
        QCOMPARE(hasty.lines(), QStringList{s("n1 is being drained")});
    }

    void aRebalanceIsShownBeforeItIsDone()
    {
        FleetTask task = beginDrain();
        const QString one = task.id;
        task.id = kRebalance;
        task.kind = FleetTask::Kind::Rebalance;
        task.moves = {
            {s("web.service"), one, s("0123456789abcdefn2"), UnitMove::State::Waiting, s("so")}};
        m_client->answers.insert(s("fleet.rebalance"), codec::toCbor(task));
        m_client->answers.insert(s("fleet.plan"), codec::toCbor(task));
        Shell dry(m_client);
        QCOMPARE(dry.run(words("node rebalance --dry-run")), 0);
        QCOMPARE(dry.lines(), QStringList{s("web.service would move from n1 to n2: so")});
        QCOMPARE(m_client->asked.last().params.value(s("id")).toString(), kRebalance);
        Shell shell(m_client);
        shell.start(words("node rebalance"));
        QTRY_VERIFY(m_client->live.contains(s("fleetTasks")));
        QCOMPARE(m_client->asked.last().params.value(s("act")).toString(), s("begin"));
        task.moves[0].state = UnitMove::State::Failed;
        task.moves[0].reason = s("the unit failed");
        task.stage = FleetTask::Stage::Stopped;
        tellTask(task);
        QCOMPARE(shell.await(), 1);
        QCOMPARE(
            shell.lines(), QStringList{s("web.service is not running on n2: the unit failed")});
        QVERIFY(shell.err.contains("stopped because"));
    }

    void aDrainIsShownBeforeItIsDone()
    {
        FleetTask plan = beginDrain();
        plan.moves = {
            {s("db.service"), plan.id, {}, UnitMove::State::Blocked, s("n2: no disk")},
            {s("web.service"), plan.id, node("n2").id, UnitMove::State::Waiting, {}}};
        m_client->answers.insert(s("fleet.plan"), codec::toCbor(plan));
        Shell shell(m_client);
        QCOMPARE(shell.run(words("node drain n1 --dry-run")), 0);
        QCOMPARE(
            shell.lines(), (QStringList{
                               s("db.service cannot move: n2: no disk"),
                               s("web.service would move from n1 to n2")}));
        QCOMPARE(m_client->asked.last().params.value(s("id")).toString(), plan.id);
    }

    void aRolloutIsShownBeforeItIsDone()
    {
        const Node one = node("n1");
        FleetTask plan = beginDrain();
        plan.id = s("log.service");
        plan.kind = FleetTask::Kind::Rollout;
        plan.moves = {{plan.id, one.id, one.id, UnitMove::State::Waiting, {}}};
        m_client->answers.insert(s("fleet.plan"), codec::toCbor(plan));
        QTemporaryFile file;
        QVERIFY(file.open());
        file.write("[X-Fleet]\nGlobal=true\n");
        file.close();
        Shell shell(m_client);
        const QStringList ask{s("unit"), s("rollout"), s("log"), s("--dry-run")};
        QCOMPARE(shell.run(ask + QStringList{s("--file"), file.fileName()}), 0);
        QCOMPARE(shell.lines(), QStringList{s("log.service on n1 would be replaced")});
        QCOMPARE(
            m_client->asked.last().params.value(s("text")).toString(),
            s("[X-Fleet]\nGlobal=true\n"));
        plan.moves.clear();
        m_client->answers.insert(s("fleet.plan"), codec::toCbor(plan));
        Shell nothing(m_client);
        QCOMPARE(nothing.run(ask), 0);
        QCOMPARE(nothing.lines(), QStringList{s("nothing would be replaced")});
        Shell both(m_client);
        QCOMPARE(both.run(ask + QStringList{s("--cancel")}), 2);
    }

    void aRebalanceMayBeginByItself()
    {
        m_client->answers.insert(s("fleet.rebalance"), QCborMap{});
        Shell shell(m_client);
        QCOMPARE(shell.run(words("node rebalance --auto 5 --pause 10m")), 0);
        QCOMPARE(
            shell.lines(),
            QStringList{s("units are rebalanced when a node has 5 more than another")});
        const QCborMap asked = m_client->asked.last().params;
        QCOMPARE(asked.value(s("act")).toString(), s("policy"));
        QCOMPARE(asked.value(s("threshold")).toInteger(), 5);
        QCOMPARE(asked.value(s("pause")).toInteger(), 600);
        Shell off(m_client);
        QCOMPARE(off.run(words("node rebalance --auto 0")), 0);
        QCOMPARE(off.lines(), QStringList{s("units are rebalanced on request only")});
    }

    void aRolloutIsToldToItsEnd()
    {
        FleetTask task = beginDrain();
        task.id = s("web@.service");
        task.kind = FleetTask::Kind::Rollout;
        m_client->answers.insert(s("unit.rollout"), codec::toCbor(task));
        Shell shell(m_client);
        shell.start(words("unit rollout web@ --pause 1m --at-once 2"));
        QTRY_VERIFY(m_client->live.contains(s("fleetTasks")));
        const QCborMap asked = m_client->asked.last().params;
        QCOMPARE(asked.value(s("name")).toString(), task.id);
        QCOMPARE(asked.value(s("pause")).toInteger(), 60);
        task.moves = {{s("web@1.service"), {}, {}, UnitMove::State::Moving, {}}};
        tellTask(task);
        task.moves[0].state = UnitMove::State::Moved;
        task.stage = FleetTask::Stage::Done;
        tellTask(task);
        QCOMPARE(shell.await(), 0);
        QCOMPARE(
            shell.lines(), (QStringList{
                               s("web@1.service is being replaced"), s("web@1.service is replaced"),
                               s("all instances of web@.service are up to date")}));
    }

    void aRolloutThatIsTakenBackSaysWhy()
    {
        const Node two = node("n2");
        FleetTask task = beginDrain();
        task.id = s("log.service");
        task.kind = FleetTask::Kind::Rollout;
        m_client->answers.insert(s("unit.rollout"), codec::toCbor(task));
        QTemporaryDir folder;
        QFile file(folder.filePath(s("log.service")));
        QVERIFY(file.open(QIODevice::WriteOnly));
        file.write("[X-Fleet]\nGlobal=true\n");
        file.close();
        Shell missing(m_client);
        QCOMPARE(missing.run({s("unit"), s("rollout"), task.id, s("--file"), s("/nowhere")}), 1);
        Shell shell(m_client);
        shell.start({s("unit"), s("rollout"), task.id, s("--file"), file.fileName()});
        QTRY_VERIFY(m_client->live.contains(s("fleetTasks")));
        const QCborMap asked = m_client->asked.last().params;
        QCOMPARE(asked.value(s("text")).toString(), s("[X-Fleet]\nGlobal=true\n"));
        QVERIFY(asked.value(s("rollback")).toBool());
        task.moves = {{task.id, two.id, two.id, UnitMove::State::Moving, {}}};
        tellTask(task);
        task.goesBack = true;
        task.reason = s("log.service is not running: the unit failed");
        tellTask(task);
        task.moves[0].state = UnitMove::State::Moved;
        task.stage = FleetTask::Stage::Stopped;
        tellTask(task);
        QCOMPARE(shell.await(), 1);
        QCOMPARE(
            shell.lines(), (QStringList{
                               s("log.service on n2 is being replaced"),
                               s("rolling back: log.service is not running: the unit failed"),
                               s("log.service on n2 is being rolled back"),
                               s("log.service on n2 is rolled back")}));
        QVERIFY(shell.err.contains("was rolled back"));
    }
};

QD_TEST_MAIN(TestCliTasks)
#include "tst_cli_tasks.moc"
