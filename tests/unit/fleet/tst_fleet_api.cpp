// SPDX-License-Identifier: GPL-3.0-or-later
// unit.* and journal.read as a console calls them: over TLS, on any node.
#include "agent/cluster/control/interfaces.h"
#include "agent/cluster/control/node_links.h"
#include "agent/fleet/methods/task_methods.h"
#include "agent/fleet/methods/unit_methods.h"
#include "agent/host/journal/journal_methods.h"
#include "agent/units/journal/journal_writer.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/journal/export_format.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_node.h"
#include "tests/unit/shared/rpc/small_cluster.h"

#include <QJsonDocument>
#include <QSignalSpy>
#include <QTemporaryDir>

using namespace qd;
using namespace qd::test;
using control::Member;
using security::Role;

namespace {

const QString kHello = QStringLiteral("hello.service");
const QString kText = QStringLiteral("[Service]\nExecStart=/bin/sleep 100\n");

class Members final : public control::Membership {
public:
    QList<Member> all;
    QList<Member> members() const override { return all; }
    void
    admit(const control::NewMember &, std::function<void(Result<control::Admitted>)> done) override
    {
        done(fail(code::unsupported, QStringLiteral("nobody joins here")));
    }
    void remove(const QString &, std::function<void(Result<void>)> done) override
    {
        done(fail(code::unsupported, QStringLiteral("nobody leaves here")));
    }
    void promote(const QString &, std::function<void(Result<void>)> done) override
    {
        done(fail(code::unsupported, QStringLiteral("nobody votes here")));
    }
    void transferLeadership(const QString &, std::function<void(Result<QString>)> done) override
    {
        done(fail(code::unsupported, QStringLiteral("nobody leads here")));
    }
};

QCborMap named(const QString &unit)
{
    return {{QStringLiteral("name"), unit}};
}

/// A node with fleet, and the control protocol in front of it.
struct Agent {
    FleetNode node;
    QTemporaryDir folder;
    JournalWriter writer;
    control::NodeLinks links;
    std::unique_ptr<fleet::UnitMethods> units;
    std::unique_ptr<fleet::TaskMethods> tasks;
    std::unique_ptr<control::JournalMethods> journal;
    rpc::Methods methods;
    std::unique_ptr<rpc::Server> server;

    Agent(
        int number, SharedLog &log, const Clock &clock, const SmallCluster &cluster,
        Members &members)
        : node(number, log, clock, 30)
        , writer({folder.path(), node.id(), QStringLiteral("node-%1").arg(number)})
        , links(cluster.credentials(nodeSubject(node.id())), node.id(), members)
    {
        node.start();
        (void)writer.start();
        units = std::make_unique<fleet::UnitMethods>(
            fleet::UnitMethods::Setup{node.id(), writer.folder()}, *node.service,
            [this](const rpc::CallPtr &call, const QString &id) { links.route(call, id); });
        journal = std::make_unique<control::JournalMethods>(writer.folder());
        units->addTo(methods);
        tasks = std::make_unique<fleet::TaskMethods>(*node.service);
        tasks->addTo(methods);
        journal->addTo(methods);
        methods.setRouter(node.id(), [this](const rpc::CallPtr &call) { links.route(call); });
        server = cluster.serve(methods, node.id());
        members.all.append(
            {node.id(), QStringLiteral("node-%1").arg(number), QStringLiteral("127.0.0.1"),
             server->port(), node.id(), false});
    }
    void say(const QString &unit, const QByteArray &message)
    {
        JournalEntry entry;
        entry.add("MESSAGE", message)
            .add("SYSLOG_IDENTIFIER", "hello")
            .add("_PID", "4711")
            .add("_SYSTEMD_UNIT", unit.toUtf8());
        writer.append(entry);
    }
};

/// A log that a client reads.
struct Reading {
    std::shared_ptr<rpc::Stream> stream;
    QByteArray bytes;
    std::optional<Error> ended;
    std::optional<Result<QCborMap>> answer;

    /// `lines`: the last ones; negative = all.
    Reading(rpc::Connection &on, const QString &unit, int lines, bool follow, const QString &node)
    {
        JournalQuery query;
        query.units = unit.isEmpty() ? QStringList() : QStringList{unit};
        query.lines = lines;
        query.newestFirst = lines >= 0;
        query.follow = follow;
        stream = on.open(
            QStringLiteral("journal.read"), {{QStringLiteral("query"), codec::toCbor(query)}},
            5'000, [this](const Result<QCborMap> &result) { answer = result; },
            {{QStringLiteral("node"), node}});
        QObject::connect(
            stream.get(), &rpc::Stream::received, stream.get(),
            [this](const QByteArray &some) { bytes += some; });
        QObject::connect(
            stream.get(), &rpc::Stream::ended, stream.get(),
            [this](const Error &error) { ended = error; });
    }
    QStringList messages() const
    {
        QStringList out;
        journal::ExportReader reader;
        reader.add(bytes);
        for (auto told = reader.next(); told && *told; told = reader.next()) {
            if ((*told)->kind == journal::Told::Kind::Entry)
                out.append(QString::fromUtf8((*told)->record.value("MESSAGE")));
        }
        return out;
    }
};

} // namespace

class TestFleetApi : public QObject {
    Q_OBJECT
    SmallCluster m_cluster;
    ManualClock m_clock;
    std::unique_ptr<SharedLog> m_log;
    Members m_members;
    std::unique_ptr<Agent> m_one;
    std::unique_ptr<Agent> m_two;

    std::shared_ptr<rpc::Connection> connectAs(Role role, const Agent &agent)
    {
        const auto line = dialled(
            m_cluster.target(*agent.server, m_cluster.credentials(personSubject(role))), this);
        return line ? line->connection : nullptr;
    }
    static Result<Unit> unitOf(const Result<QCborMap> &answer)
    {
        if (!answer)
            return fail(answer.error());
        return codec::fromCbor<Unit>(answer->value(QLatin1String("unit")).toMap());
    }
    static Result<FleetTask> taskOf(const Result<QCborMap> &answer)
    {
        return answer ? codec::fromCbor<FleetTask>(*answer) : fail(answer.error());
    }
    static QCborMap machine(int number) { return {{QStringLiteral("nodeId"), idOf(number)}}; }
    static void start(rpc::Connection &on, const QString &unit)
    {
        QCborMap request = named(unit);
        request.insert(QStringLiteral("text"), kText);
        QVERIFY(ask(on, QStringLiteral("unit.submit"), request).has_value());
        QVERIFY(ask(on, QStringLiteral("unit.start"), named(unit)).has_value());
    }
    /// hello.service runs on the first machine.
    void startHello(rpc::Connection &on)
    {
        start(on, kHello);
        QTRY_VERIFY(m_one->node.machine.runs(kHello));
        QTRY_COMPARE(m_two->node.unit(kHello).activeState, QStringLiteral("active"));
    }

private Q_SLOTS:
    void init()
    {
        m_log = std::make_unique<SharedLog>(m_clock);
        m_one = std::make_unique<Agent>(1, *m_log, m_clock, m_cluster, m_members);
        m_two = std::make_unique<Agent>(2, *m_log, m_clock, m_cluster, m_members);
        const fleet::Keys keys;
        QTRY_VERIFY(m_one->node.store.value(keys.machineObject(idOf(1))));
        QTRY_VERIFY(m_one->node.store.value(keys.machineObject(idOf(2))));
    }
    void cleanup()
    {
        m_two.reset();
        m_one.reset();
        m_members.all.clear();
        m_log.reset();
    }

    void anyNodeTakesEveryWordAboutAUnit()
    {
        QD_PROVES("F43", "F48");
        const auto one = connectAs(Role::Operator, *m_one);
        const auto two = connectAs(Role::Operator, *m_two);
        QCborMap request = named(kHello);
        request.insert(QStringLiteral("text"), kText);
        const auto stored = unitOf(ask(*one, QStringLiteral("unit.submit"), request));
        QCOMPARE(stored->name, kHello);
        QCOMPARE(stored->desired, Unit::Target::Inactive);
        const auto text = ask(*two, QStringLiteral("unit.cat"), named(kHello));
        QCOMPARE(text->value(QLatin1String("text")).toString(), kText);

        const auto started = unitOf(ask(*two, QStringLiteral("unit.start"), named(kHello)));
        QCOMPARE(started->desired, Unit::Target::Launched);
        QTRY_COMPARE(
            m_two->units->units().value(kHello).value_or(Unit{}).activeState,
            QStringLiteral("active"));
        const auto list = ask(*two, QStringLiteral("unit.list"));
        const auto rows = codec::listFromCbor<Unit>(*list, QStringLiteral("items"));
        QCOMPARE(rows->size(), 1);
        QCOMPARE(rows->first(), m_one->node.unit(kHello));
        const QCborMap some{
            {QStringLiteral("names"), QCborArray{QStringLiteral("no.service"), kHello}}};
        const auto chosen = ask(*two, QStringLiteral("unit.list"), some);
        QCOMPARE(codec::listFromCbor<Unit>(*chosen, QStringLiteral("items"))->size(), 1);
        QCOMPARE(
            ask(*one, QStringLiteral("unit.load"), named(kHello)).error().code, code::conflict);
        QCOMPARE(
            unitOf(ask(*one, QStringLiteral("unit.stop"), named(kHello)))->desired,
            Unit::Target::Loaded);
        QCOMPARE(
            unitOf(ask(*one, QStringLiteral("unit.unload"), named(kHello)))->desired,
            Unit::Target::Inactive);
        QVERIFY(ask(*one, QStringLiteral("unit.destroy"), named(kHello)).has_value());
        QTRY_COMPARE(m_two->units->units().size(), 0);
        for (const char *method : {"unit.cat", "unit.status", "unit.start", "unit.destroy"})
            QCOMPARE(
                ask(*two, QString::fromLatin1(method), named(kHello)).error().code, code::notFound);
    }

    void anyNodeExplainsWhereAUnitIs()
    {
        const auto one = connectAs(Role::Operator, *m_one);
        startHello(*one);
        const auto viewer = connectAs(Role::Viewer, *m_two);
        const auto answer = ask(*viewer, QStringLiteral("unit.explain"), named(kHello));
        const auto told = codec::fromCbor<Placement>(answer.value_or(QCborMap()));
        QCOMPARE(told->machineId, idOf(1));
        QCOMPARE(told->bestId, idOf(1));
        QVERIFY(told->reason.startsWith(QStringLiteral("On node-1: the fewest units (0)")));
        QCOMPARE(told->machines.size(), 2);
        QCOMPARE(told->machines.last().machineName, QStringLiteral("node-2"));
        const auto none =
            ask(*viewer, QStringLiteral("unit.explain"), named(QStringLiteral("no.service")));
        QCOMPARE(none.error().code, code::notFound);
    }

    void aViewerChangesNothing()
    {
        const auto viewer = connectAs(Role::Viewer, *m_one);
        for (const char *method :
             {"unit.submit", "unit.load", "unit.start", "unit.stop", "unit.unload", "unit.destroy"})
            QCOMPARE(
                ask(*viewer, QString::fromLatin1(method), named(kHello)).error().code,
                code::denied);
        QVERIFY(ask(*viewer, QStringLiteral("unit.list")).has_value());
    }

    void errorsNameTheirLine()
    {
        const auto one = connectAs(Role::Operator, *m_one);
        QCborMap request = named(kHello);
        request.insert(
            QStringLiteral("text"),
            QStringLiteral("[Service]\nExecStart=/bin/true\nKillMode=maybe\nExecStop=\"/x\n"
                           "[X-Fleet]\nMachineID=a\nMachineOf=b.service\nColour=red\n"));
        const auto refused = ask(*one, QStringLiteral("unit.submit"), request);
        QCOMPARE(refused.error().code, code::badInput);
        QCOMPARE(refused.error().detail.value(QStringLiteral("line")), QStringLiteral("4"));
        const auto answer = ask(*one, QStringLiteral("unit.check"), request);
        const auto all =
            codec::listFromCbor<UnitDiagnostic>(*answer, QStringLiteral("diagnostics"));
        QList<int> lines;
        for (const UnitDiagnostic &problem : *all)
            lines.append(problem.line);
        QCOMPARE(lines, (QList<int>{3, 4, 6, 8}));
        QCOMPARE(all->at(0).severity, UnitDiagnostic::Severity::Warning);
        QCOMPARE(all->at(2).severity, UnitDiagnostic::Severity::Error);
        QCOMPARE(all->at(2).message, QStringLiteral("MachineID cannot be used with Peers"));
        request.insert(QStringLiteral("text"), QString(300 * 1024, u'#'));
        QCOMPARE(ask(*one, QStringLiteral("unit.submit"), request).error().code, code::limit);
    }

    void aCordonedNodeGetsNoNewUnits()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        startHello(*two);
        const auto cordon = taskOf(ask(*two, QStringLiteral("node.cordon"), machine(1)));
        QCOMPARE(cordon->id, idOf(1));
        QCOMPARE(cordon->stage, FleetTask::Stage::Running);
        QCOMPARE(m_two->node.service->state().cordonOf(idOf(1)), Node::Cordon::Cordoned);
        QTRY_COMPARE(m_one->tasks->tasks().value(idOf(1)), *cordon);
        // Once more changes nothing.
        QCOMPARE(*taskOf(ask(*two, QStringLiteral("node.cordon"), machine(1))), *cordon);
        // Of two with one unit each the first would be chosen.
        for (const char *name : {"second.service", "third.service"}) {
            start(*two, QString::fromLatin1(name));
            QTRY_VERIFY(m_two->node.machine.runs(QString::fromLatin1(name)));
        }
        QVERIFY(m_one->node.machine.runs(kHello));
        const auto lifted = taskOf(ask(*two, QStringLiteral("node.uncordon"), machine(1)));
        QCOMPARE(lifted->stage, FleetTask::Stage::Cancelled);
        QCOMPARE(m_two->node.service->state().cordonOf(idOf(1)), Node::Cordon::None);
        QVERIFY(ask(*two, QStringLiteral("node.uncordon"), machine(2)).has_value());
        QVERIFY(!m_two->tasks->tasks().contains(idOf(2)));
        QCOMPARE(ask(*two, QStringLiteral("node.cordon"), machine(9)).error().code, code::notFound);
        const auto viewer = connectAs(Role::Viewer, *m_two);
        QCOMPARE(
            ask(*viewer, QStringLiteral("node.cordon"), machine(1)).error().code, code::denied);
    }

    void aDrainedNodesUnitsRunElsewhere()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        startHello(*two);
        QCborMap request = machine(1);
        request.insert(QStringLiteral("deadline"), -1);
        QCOMPARE(ask(*two, QStringLiteral("node.drain"), request).error().code, code::badInput);
        request.insert(QStringLiteral("deadline"), 600);
        const auto asked = taskOf(ask(*two, QStringLiteral("node.drain"), request));
        QCOMPARE(asked->deadline, asked->since.addSecs(600));
        QTRY_VERIFY(m_two->node.machine.runs(kHello));
        const auto told = [this] {
            return m_two->tasks->tasks().value(idOf(1)).value_or(FleetTask{});
        };
        QTRY_COMPARE(told().stage, FleetTask::Stage::Done);
        QVERIFY(m_one->node.machine.units.isEmpty());
        QCOMPARE(told().moves.size(), 1);
        QCOMPARE(told().moves.first().to, idOf(2));
        QCOMPARE(told().moves.first().state, UnitMove::State::Moved);
        QCOMPARE(m_one->node.service->state().cordonOf(idOf(1)), Node::Cordon::Drained);
        const QString reason = m_two->node.unit(kHello).reason;
        QVERIFY2(
            reason.startsWith(QStringLiteral("Moved from node-1 by a drain. On node-2: ")),
            qPrintable(reason));
    }

    void aDrainEndsWhenTheNodeIsToTakeUnitsAgain()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        startHello(*two);
        QVERIFY(ask(*two, QStringLiteral("node.cordon"), machine(2)).has_value());
        QVERIFY(ask(*two, QStringLiteral("node.drain"), machine(1)).has_value());
        const auto told = [this] {
            return m_two->tasks->tasks().value(idOf(1)).value_or(FleetTask{});
        };
        QTRY_COMPARE(told().moves.size(), 1);
        QCOMPARE(told().moves.first().state, UnitMove::State::Blocked);
        QCOMPARE(told().moves.first().reason, QStringLiteral("node-2: the node is cordoned"));
        const auto lifted = taskOf(ask(*two, QStringLiteral("node.uncordon"), machine(1)));
        QCOMPARE(lifted->stage, FleetTask::Stage::Cancelled);
        QCOMPARE(lifted->moves.size(), 1);
        QVERIFY(ask(*two, QStringLiteral("node.uncordon"), machine(2)).has_value());
        const QString next = QStringLiteral("next.service");
        start(*two, next);
        QTRY_VERIFY(m_two->node.machine.runs(next)); // there is room, and nobody is moved there
        QCOMPARE(m_two->node.unit(kHello).machineId, idOf(1));
        QVERIFY(m_one->node.machine.runs(kHello));
    }

    void unitsAreSpreadAnewWhenAskedFor()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        startHello(*two);
        QVERIFY(ask(*two, QStringLiteral("node.cordon"), machine(2)).has_value());
        const QString next = QStringLiteral("next.service");
        start(*two, next);
        QTRY_COMPARE(m_two->node.unit(next).activeState, QStringLiteral("active"));
        QVERIFY(ask(*two, QStringLiteral("node.uncordon"), machine(2)).has_value());
        const auto rebalance = [&](const char *act) {
            return taskOf(
                ask(*two, QStringLiteral("fleet.rebalance"),
                    {{QStringLiteral("act"), QString::fromLatin1(act)}}));
        };
        const auto foretold = [&](const QString &id) {
            return taskOf(ask(*two, QStringLiteral("fleet.plan"), {{QStringLiteral("id"), id}}));
        };
        const auto plan = foretold(kRebalance);
        QCOMPARE(plan->moves.size(), 1);
        QCOMPARE(plan->moves.first().unit, kHello);
        QCOMPARE(plan->moves.first().to, idOf(2));
        QVERIFY(m_one->node.machine.runs(kHello));
        const auto drain = foretold(idOf(1));
        QCOMPARE(drain->kind, FleetTask::Kind::Drain);
        QCOMPARE(drain->moves.size(), 2);
        QCOMPARE(drain->moves.first().to, idOf(2));
        QCOMPARE(foretold(kHello).error().code, code::notFound); // no template
        QCOMPARE(rebalance("soon").error().code, code::badInput);
        QVERIFY(rebalance("begin").has_value());
        QTRY_VERIFY(m_two->node.machine.runs(kHello));
        QTRY_COMPARE(
            m_two->tasks->tasks().value(kRebalance).value_or(FleetTask{}).stage,
            FleetTask::Stage::Done);
        QVERIFY(m_one->node.machine.runs(next));
        QVERIFY(foretold(kRebalance)->moves.isEmpty());
        const auto cancel = [&](const QString &id) {
            return taskOf(ask(*two, QStringLiteral("fleet.cancel"), {{QStringLiteral("id"), id}}));
        };
        QCOMPARE(cancel(kRebalance)->stage, FleetTask::Stage::Cancelled);
        QCOMPARE(cancel(QStringLiteral("nothing")).error().code, code::notFound);
    }

    void unitsAreSpreadAnewByThePolicy()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        QVERIFY(ask(*two, QStringLiteral("node.cordon"), machine(2)).has_value());
        startHello(*two);
        const QString next = QStringLiteral("next.service");
        start(*two, next);
        QTRY_VERIFY(m_one->node.machine.runs(next));
        QVERIFY(ask(*two, QStringLiteral("node.uncordon"), machine(2)).has_value());
        const auto policy = [&](int threshold) {
            return ask(
                *two, QStringLiteral("fleet.rebalance"),
                {{QStringLiteral("act"), QStringLiteral("policy")},
                 {QStringLiteral("threshold"), threshold},
                 {QStringLiteral("pause"), 0}});
        };
        QCOMPARE(policy(-1).error().code, code::badInput);
        QVERIFY(policy(2).has_value());
        QTRY_VERIFY_WITH_TIMEOUT(m_two->node.machine.runs(kHello), 20'000);
        QVERIFY(m_one->node.machine.runs(next));
        QTRY_COMPARE(
            m_two->tasks->tasks().value(kRebalance).value_or(FleetTask{}).reason,
            QStringLiteral("node-1 has a load of 2, node-2 has 0"));
    }

    void instancesAreRestartedWithTheirTemplatesText()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        const QString model = QStringLiteral("web@.service");
        const QStringList instances{
            QStringLiteral("web@1.service"), QStringLiteral("web@2.service")};
        for (const QString &unit : instances)
            start(*two, unit);
        QTRY_VERIFY(m_one->node.machine.runs(instances[0]));
        QTRY_VERIFY(m_two->node.machine.runs(instances[1]));
        QCOMPARE(
            ask(*two, QStringLiteral("unit.rollout"), named(model)).error().code, code::notFound);
        const QString text = QStringLiteral("[Service]\nExecStart=/bin/sleep 200\n");
        QCborMap request = named(model);
        request.insert(QStringLiteral("text"), text);
        QVERIFY(ask(*two, QStringLiteral("unit.submit"), request).has_value());
        QCOMPARE(ask(*two, "unit.promote", named(model)).error().code, code::notFound);
        QCOMPARE(ask(*two, "unit.canary", named(model)).error().code, code::badInput);
        QCborMap quick = named(model);
        quick.insert(QStringLiteral("minHealthy"), 0);
        QVERIFY(taskOf(ask(*two, QStringLiteral("unit.rollout"), quick)).has_value());
        QTRY_COMPARE(
            m_two->tasks->tasks().value(model).value_or(FleetTask{}).stage, FleetTask::Stage::Done);
        QCOMPARE(m_one->node.machine.units.value(instances[0]).text, text.toUtf8());
        QCOMPARE(m_two->node.machine.units.value(instances[1]).text, text.toUtf8());
        QVERIFY(m_one->node.machine.runs(instances[0]));
        QVERIFY(m_two->node.machine.runs(instances[1]));
    }

    void aGlobalUnitIsReplacedMachineByMachineOrNotAtAll()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        const QString log = QStringLiteral("log.service");
        const auto textOf = [](int seconds) {
            return QStringLiteral("[Service]\nExecStart=/bin/sleep %1\n[X-Fleet]\nGlobal=true\n")
                .arg(seconds);
        };
        QCborMap request = named(log);
        request.insert(QStringLiteral("text"), textOf(100));
        QVERIFY(ask(*two, QStringLiteral("unit.submit"), request).has_value());
        QVERIFY(ask(*two, QStringLiteral("unit.start"), named(log)).has_value());
        const QList<FakeMachine *> machines{&m_one->node.machine, &m_two->node.machine};
        const auto have = [&](int seconds) {
            return std::all_of(machines.begin(), machines.end(), [&](FakeMachine *machine) {
                return machine->runs(log) &&
                       machine->units.value(log).text == textOf(seconds).toUtf8();
            });
        };
        QTRY_VERIFY(have(100));
        const auto rollout = [&](const QString &text) {
            QCborMap params = named(log);
            params.insert(QStringLiteral("text"), text);
            params.insert(QStringLiteral("minHealthy"), 0);
            return taskOf(ask(*two, QStringLiteral("unit.rollout"), params));
        };
        const auto foretold = [&](const QString &text) {
            return taskOf(
                ask(*two, QStringLiteral("fleet.plan"),
                    {{QStringLiteral("id"), log}, {QStringLiteral("text"), text}}));
        };
        QCOMPARE(foretold({}).error().code, code::badInput);
        const auto plan = foretold(textOf(200));
        QCOMPARE(plan->moves.size(), 2);
        QCOMPARE(plan->moves.first().to, idOf(1));
        QCOMPARE(plan->moves.first().state, UnitMove::State::Waiting);
        QVERIFY(have(100));
        const auto now = [&] { return m_two->tasks->tasks().value(log).value_or(FleetTask{}); };
        QCOMPARE(rollout({}).error().code, code::badInput);
        QCOMPARE(
            rollout(QStringLiteral("[Service]\nExecStart=/bin/true\n")).error().code,
            code::badInput);
        QVERIFY(rollout(textOf(200)).has_value());
        QTRY_COMPARE_WITH_TIMEOUT(now().stage, FleetTask::Stage::Done, 20'000);
        QVERIFY(have(200));
        QVERIFY(foretold(textOf(200))->moves.isEmpty());
        // The second machine cannot start the next one: both have the earlier text in the end. A
        // start that was refused is tried again after a while.
        m_two->node.machine.refusesToStart.insert(log, QStringLiteral("It lacks a file."));
        QVERIFY(rollout(textOf(300)).has_value());
        QTRY_VERIFY_WITH_TIMEOUT(now().goesBack, 20'000);
        m_two->node.machine.refusesToStart.clear();
        QTRY_COMPARE_WITH_TIMEOUT(now().stage, FleetTask::Stage::Stopped, 20'000);
        QTRY_VERIFY_WITH_TIMEOUT(have(200), 20'000);
        QVERIFY(now().reason.contains(QStringLiteral("is not running")));
    }

    void statusComesFromWhereTheUnitIs()
    {
        const auto two = connectAs(Role::Operator, *m_two);
        startHello(*two);
        for (int i = 1; i <= 12; ++i)
            m_one->say(kHello, "line " + QByteArray::number(i));
        QStringList last;
        QCborMap answer;
        // The journal's writer takes its time.
        QTRY_VERIFY_WITH_TIMEOUT(
            [&] {
                answer =
                    ask(*two, QStringLiteral("unit.status"), named(kHello)).value_or(QCborMap());
                const auto lines =
                    codec::listFromCbor<JournalLine>(answer, QStringLiteral("lines"));
                return lines && lines->size() == 10 &&
                       lines->last().message == QLatin1String("line 12");
            }(),
            20'000);
        const QCborMap properties = answer.value(QLatin1String("properties")).toMap();
        QCOMPARE(
            properties.value(QLatin1String("MainPID")).toString().toInt(),
            m_one->node.machine.units[kHello].state.mainPid);
        QCOMPARE(unitOf(answer)->machineId, idOf(1));
        // A unit that is nowhere has no properties, and that is no error.
        QCborMap request = named(QStringLiteral("idle.service"));
        request.insert(QStringLiteral("text"), kText);
        QVERIFY(ask(*two, QStringLiteral("unit.submit"), request).has_value());
        const auto idle =
            ask(*two, QStringLiteral("unit.status"), named(QStringLiteral("idle.service")));
        QVERIFY(idle->value(QLatin1String("properties")).toMap().isEmpty());
    }

    void aNodesJournalComesFromAnyNode()
    {
        QD_PROVES("F64");
        const auto two = connectAs(Role::Viewer, *m_two);
        for (int i = 1; i <= 5; ++i)
            m_one->say(kHello, "line " + QByteArray::number(i));
        m_one->say(QStringLiteral("other.service"), "not this");
        Reading following(*two, kHello, -1, true, idOf(1));
        QTRY_COMPARE_WITH_TIMEOUT(following.messages().size(), 5, 20'000);
        m_one->say(kHello, "line 6");
        QTRY_COMPARE_WITH_TIMEOUT(following.messages().size(), 6, 20'000);
        QCOMPARE(following.messages().last(), QStringLiteral("line 6"));
        QCOMPARE(m_one->journal->openStreams(), 1);

        Reading once(*two, kHello, 2, false, idOf(1));
        QTRY_VERIFY(once.ended.has_value());
        QCOMPARE(once.ended->code, QString());
        QCOMPARE(
            once.messages(), (QStringList{QStringLiteral("line 6"), QStringLiteral("line 5")}));
        Reading whole(*two, {}, 7, false, idOf(1));
        QTRY_VERIFY(whole.ended.has_value());
        QVERIFY(whole.messages().contains(QStringLiteral("not this")));
        // One that hangs up is let go.
        following.stream->end();
        QTRY_COMPARE(m_one->journal->openStreams(), 0);
    }

    void aLongLogWaitsForWhoReadsSlowly()
    {
        const auto one = connectAs(Role::Viewer, *m_one);
        const QByteArray long1k(1'000, 'x');
        for (int i = 0; i < 3'000; ++i)
            m_one->say(kHello, long1k);
        m_one->say(kHello, "the end");
        Reading slow(*one, kHello, -1, true, idOf(1));
        slow.stream->setAutoCredit(false);
        constexpr int kCredit = 256 * 1024;
        QTRY_COMPARE_WITH_TIMEOUT(slow.bytes.size(), kCredit, 20'000);
        QVERIFY(!slow.ended);
        // Nothing is lost by it, however late the rest is taken.
        const auto rest = QObject::connect(
            slow.stream.get(), &rpc::Stream::received, slow.stream.get(),
            [&](const QByteArray &some) { slow.stream->consumed(some.size()); });
        slow.stream->consumed(kCredit);
        QTRY_VERIFY_WITH_TIMEOUT(slow.bytes.contains("the end"), 30'000);
        QCOMPARE(slow.messages().size(), 3'001);
        QObject::disconnect(rest);
    }

    void aJournalThatCannotBeReadSaysWhy()
    {
        const auto two = connectAs(Role::Viewer, *m_two);
        JournalQuery query;
        query.pattern = QStringLiteral("(");
        const auto wrong =
            ask(*two, QStringLiteral("journal.read"),
                {{QStringLiteral("query"), codec::toCbor(query)}});
        QCOMPARE(wrong.error().code, code::badInput);
        // The node is there for the store, but does not answer.
        m_one->server.reset();
        Reading deaf(*two, kHello, 10, false, idOf(1));
        QTRY_VERIFY(deaf.answer.has_value());
        QCOMPARE(deaf.answer->error().code, code::nodeUnreachable);
        QVERIFY2(
            deaf.answer->error().message.startsWith(QStringLiteral("Cannot reach node-1")),
            qPrintable(deaf.answer->error().text()));
    }

    void whoFollowsAJournalHearsThatItsNodeIsLost()
    {
        const auto two = connectAs(Role::Viewer, *m_two);
        m_one->say(kHello, "before");
        Reading far(*two, kHello, -1, true, idOf(1));
        QTRY_COMPARE_WITH_TIMEOUT(far.messages(), QStringList{QStringLiteral("before")}, 20'000);
        m_one->server.reset();
        QTRY_VERIFY(far.ended.has_value());
        QCOMPARE(far.ended->code, code::nodeUnreachable);
        QVERIFY2(
            far.ended->message.startsWith(QStringLiteral("The connection to node-1 was lost")),
            qPrintable(far.ended->text()));
    }

    void whatAJournalHoldsIsKnownWithoutReadingIt()
    {
        m_one->say(kHello, "one");
        m_one->say(QStringLiteral("other.service"), "two");
        const auto one = connectAs(Role::Viewer, *m_one);
        QCborArray units;
        const QCborMap field{{QStringLiteral("field"), QStringLiteral("_SYSTEMD_UNIT")}};
        QTRY_VERIFY_WITH_TIMEOUT(
            (units = ask(*one, QStringLiteral("journal.values"), field)
                         .value_or(QCborMap())
                         .value(QLatin1String("items"))
                         .toArray())
                    .size() == 2,
            20'000);
        QVERIFY(units.contains(QByteArray("other.service")));
        const auto boots = ask(*one, QStringLiteral("journal.boots"));
        const auto runs = codec::listFromCbor<JournalBoot>(*boots, QStringLiteral("items"));
        QCOMPARE(runs->size(), 1);
        QVERIFY(runs->first().firstUs <= runs->first().lastUs);
    }
};

QD_TEST_MAIN(TestFleetApi)
#include "tst_fleet_api.moc"
