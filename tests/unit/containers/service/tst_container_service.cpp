// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/collection_relay.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/containers/service/attachment_stream.h"
#include "agent/containers/service/service.h"
#include "tests/support/proof.h"
#include "tests/unit/containers/service/fake_runtime.h"
#include "tests/unit/shared/rpc/small_cluster.h"

#include <QTcpServer>

using namespace qd;
using namespace qd::test;
using security::Role;

namespace {

constexpr int kWaitMs = 30'000;

#define WAIT_UNTIL(condition) QTRY_VERIFY_WITH_TIMEOUT(condition, kWaitMs)

class MemberList final : public control::Membership {
public:
    QList<control::Member> list;
    QList<control::Member> members() const override { return list; }
    void admit(const control::NewMember &, std::function<void(Result<control::Admitted>)>) override
    {
    }
    void remove(const QString &, std::function<void(Result<void>)>) override {}
    void promote(const QString &, std::function<void(Result<void>)>) override {}
    void transferLeadership(const QString &, std::function<void(Result<QString>)>) override {}
};

class EventList final : public control::EventSink {
public:
    QList<ClusterEvent> list;
    void record(ClusterEvent event) override { list.append(std::move(event)); }
};

struct Agent {
    Agent(const SmallCluster &cluster, MemberList &members, const QString &id, const QString &off)
        : runtime(id)
        , links(cluster.credentials(nodeSubject(id)), id, members)
        , service({methods, {links, members, id, "node-" + id}, clock, events, off, {&runtime}})
        , server(cluster.serve(methods, id))
    {
        members.list.append({id, "node-" + id, "127.0.0.1", server->port()});
    }

    SystemClock clock;
    EventList events;
    FakeRuntime runtime;
    rpc::Methods methods;
    control::NodeLinks links;
    containers::Service service;
    std::unique_ptr<rpc::Server> server;
};

/// The client's end of container.logs or container.exec.
struct Session {
    std::shared_ptr<rpc::Stream> stream;
    api::JsonLineReader reader;
    api::ContainerOutput all;
    qsizetype receivedBytes = 0;
    std::optional<Error> end;
};

/// The agents "a" and "b". Clients connect to "a".
struct Agents : QObject {
    Agent &add(const QString &id, const QString &unavailable = {})
    {
        return *all.emplace_back(std::make_unique<Agent>(cluster, members, id, unavailable));
    }

    rpc::Connection &client(Role role)
    {
        auto &connection = clients[role];
        if (!connection)
            connection =
                dialled(cluster.target(*a.server, cluster.credentials(personSubject(role))), this)
                    .value()
                    .connection;
        return *connection;
    }

    template <class Request, class Reply>
    Result<Reply> call(
        const api::Method<Request, Reply> &method, const Request &request = {},
        Role role = Role::Operator)
    {
        return ask(client(role), method.name, api::toMap(request), kWaitMs)
            .and_then([](const QCborMap &reply) { return api::fromCbor<Reply>(reply); });
    }

    template <class Request, api::Streamed Reply>
    std::unique_ptr<Session> open(const api::Method<Request, Reply> &method, const Request &request)
    {
        auto owned = std::make_unique<Session>();
        Session *const session = owned.get();
        const auto opened = await<QCborMap>([&](const rpc::Answer &done) {
            session->stream =
                client(Role::Operator).open(method.name, api::toMap(request), kWaitMs, done);
            connect(session->stream.get(), &rpc::Stream::received, [session](const QByteArray &in) {
                session->receivedBytes += in.size();
                const auto lines = session->reader.feed(in);
                for (const QCborMap &line : lines.value()) {
                    const auto piece = api::fromCbor<api::ContainerOutput>(line).value();
                    session->all = {
                        session->all.out + piece.out, session->all.err + piece.err, piece.exitCode};
                }
            });
            connect(session->stream.get(), &rpc::Stream::ended, [session](const Error &error) {
                session->end = error;
            });
        });
        if (!opened)
            session->end = opened.error();
        return owned;
    }

    rpc::CollectionPtr subscribe(const QString &name, const QCborMap &params = {})
    {
        return await<rpc::CollectionPtr>(
                   [&](const auto &done) { a.methods.askCollection(name, params, done); })
            .value();
    }

    SmallCluster cluster;
    MemberList members;
    std::vector<std::unique_ptr<Agent>> all;
    Agent &a = add("a");
    Agent &b = add("b");
    std::map<Role, std::shared_ptr<rpc::Connection>> clients;
};

QString summaryOf(const QList<Container> &rows)
{
    QStringList texts;
    for (const Container &row : rows)
        texts.append(row.name + u'@' + row.nodeName + (row.stale ? "?" : ""));
    texts.sort();
    return texts.join(u' ');
}

template <class Row>
QList<Row> decodedRows(const rpc::CollectionPtr &collection)
{
    QList<Row> rows;
    for (const QByteArray &bytes : collection->rows())
        rows.append(codec::fromCbor<Row>(QCborValue::fromCbor(bytes).toMap()).value());
    return rows;
}

} // namespace

class TestContainerService : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void callsRunOnTheNodeOfTheContainer()
    {
        Agents agents;
        const auto web = agents.call(api::kContainerRun, {"busybox", "node-b", "web"});
        QCOMPARE(web.value().nodeName, "node-b");
        const auto generated = agents.call(api::kContainerRun, {"busybox"});
        QVERIFY(generated.value().name.startsWith("busybox-"));
        QVERIFY(agents.call(api::kContainerAct, {"remove", generated->id.left(8)}));
        QCOMPARE(summaryOf(agents.call(api::kContainerList).value().items), "web@node-b");
        QCOMPARE(agents.call(api::kContainerInspect, {"web"}).value().json, web->id);
        QVERIFY(agents.call(api::kContainerAct, {"pause", web->id}));
        QCOMPARE(agents.b.runtime.actions, QStringList{"pause web"});

        agents.a.runtime.add("web");
        QVERIFY(agents.call(api::kContainerAct, {"kill", "web"}).error().text().contains("2 cont"));
        QVERIFY(agents.call(api::kContainerAct, {"kill", "web", "node-b"}));
        QCOMPARE(agents.b.runtime.actions.last(), "kill web");
        QCOMPARE(
            agents.call(api::kContainerGet, {"db", "node-b"}).error().text(),
            "Unknown container \"db\" on node-b");
        QCOMPARE(
            agents.call(api::kContainerGet, {"db", "x"}).error().text(),
            "Unknown node \"x\". Available: node-a, node-b");
        QCOMPARE(
            agents.call(api::kContainerRun, {.image = "a", .runtime = "docker"}).error().code,
            code::unsupported);
    }

    void aViewerReadsButDoesNotInspect()
    {
        Agents agents;
        agents.b.runtime.add("web");
        QVERIFY(agents.call(api::kContainerGet, {"web"}, Role::Viewer));
        QCOMPARE(
            agents.call(api::kContainerInspect, {"web"}, Role::Viewer).error().code, code::denied);
    }

    void aNameIsReservedWhileItsRunIsInFlight()
    {
        Agents agents;
        const api::ContainerRun request{"busybox", {}, "web"};
        agents.a.runtime.holdsRuns = true;
        rpc::Connection &client = agents.client(Role::Operator);
        const qint64 first = client.call(api::kContainerRun.name, api::toMap(request), 0, {});
        WAIT_UNTIL(agents.a.runtime.releaseRun);
        client.cancel(first);
        QCOMPARE(agents.call(api::kContainerRun, request).error().code, code::conflict);
        agents.a.runtime.releaseRun({});
        QCOMPARE(agents.call(api::kContainerRun, request).error().code, code::conflict);
        QCOMPARE(agents.a.runtime.rows.size(), 1);
    }

    void theUnionFollowsNodesThatJoinAreLostReturnAndLeave()
    {
        Agents agents;
        agents.a.runtime.add("one");
        agents.b.runtime.add("two");
        auto rows = agents.subscribe(api::kContainers.name);
        QCOMPARE(agents.subscribe(api::kContainers.name).get(), rows.get());
        const auto shown = [&rows] { return summaryOf(decodedRows<Container>(rows)); };
        WAIT_UNTIL(shown() == "one@node-a two@node-b");
        agents.add("c").runtime.add("three");
        WAIT_UNTIL(shown() == "one@node-a three@node-c two@node-b");

        const quint16 port = agents.b.server->port();
        agents.b.server.reset();
        WAIT_UNTIL(shown() == "one@node-a three@node-c two@node-b?");
        const auto listing = agents.call(api::kContainerList).value();
        QCOMPARE(summaryOf(listing.items), shown());
        QVERIFY(listing.warnings.join(u'\n').startsWith("Cannot reach node-b"));
        QCOMPARE(
            agents.call(api::kContainerAct, {"stop", "two"}).error().code, code::nodeUnreachable);

        agents.b.runtime.rows.clear();
        agents.b.runtime.add("four");
        agents.b.server = agents.cluster.serve(agents.b.methods, "b", {}, port);
        WAIT_UNTIL(shown() == "four@node-b one@node-a three@node-c");
        agents.members.list.removeLast();
        WAIT_UNTIL(shown() == "four@node-b one@node-a");
        const std::weak_ptr<rpc::LiveCollection> weak = std::exchange(rows, nullptr);
        WAIT_UNTIL(weak.expired());
    }

    void silentAndDisabledNodesBecomeWarnings()
    {
        Agents agents;
        agents.b.runtime.add("web");
        agents.add("c", "Containers are off.");
        QVERIFY(agents.call(api::kContainerAct, {"stop", "web"}));
        QCOMPARE(
            agents.call(api::kContainerRun, {"busybox", "node-c"}).error().text(),
            "Containers are off.");
        QTcpServer silent;
        QVERIFY(silent.listen(QHostAddress::LocalHost));
        agents.members.list.append({"e", "node-e", "127.0.0.1", silent.serverPort()});
        const auto listing = agents.call(api::kContainerList).value();
        QCOMPARE(summaryOf(listing.items), "web@node-b");
        QCOMPARE(listing.warnings.size(), 2);
        QCOMPARE(listing.warnings[0], "node-c: Containers are off.");
        QVERIFY(listing.warnings[1].contains("node-e"));
    }

    void aListingBeyondOneFrameIsTruncatedWithAWarning()
    {
        Agents agents;
        Container row = agents.b.runtime.add("first");
        row.command = QString(5'000, u'x');
        for (int i = 0; i < 1'000; ++i) {
            row.id = row.name = QStringLiteral("z%1").arg(i, 4, 10, QChar(u'0'));
            agents.b.runtime.rows.append(row);
        }
        Q_EMIT agents.b.runtime.changed();
        const auto listing = agents.call(api::kContainerList).value();
        QVERIFY(listing.items.size() > 500);
        QVERIFY(listing.warnings.value(0).contains(" of 1001 rows"));
        QVERIFY(agents.call(api::kContainerGet, {"z0999"}));
    }

    void aRoutedExecCarriesBytesSizesAndTheExitCode()
    {
        Agents agents;
        agents.b.runtime.add("web");
        const auto session =
            agents.open(api::kContainerExec, {.name = "web", .command = {"sh"}, .input = true});
        FakeAttachment *const process = agents.b.runtime.attachment;
        session->stream->write(api::toJsonLine(api::ContainerInput{"\xff\n", true, 100, 30}));
        WAIT_UNTIL(process->isInputClosed);
        QCOMPARE(process->input, "\xff\n");
        QCOMPARE(process->size, std::pair(100, 30));
        Q_EMIT process->output("\xfe", false);
        Q_EMIT process->output("oops", true);
        Q_EMIT process->finished(std::optional(7));
        WAIT_UNTIL(session->end);
        QCOMPARE(session->end->code, "");
        QCOMPARE(session->all.out + session->all.err, "\xfeoops");
        QCOMPARE(session->all.exitCode, 7);
        WAIT_UNTIL(!agents.b.runtime.attachment);
    }

    void aSlowClientPausesRoutedOutput()
    {
        Agents agents;
        agents.b.runtime.add("web");
        auto session = agents.open(api::kContainerLogs, {"web"});
        session->stream->setAutoCredit(false);
        FakeAttachment *const log = agents.b.runtime.attachment;
        const QByteArray output(2'000'000, 'x');
        Q_EMIT log->output(output, false);
        WAIT_UNTIL(session->receivedBytes == rpc::Limits().streamCredit);
        QVERIFY(agents.call(api::kContainerGet, {"web"})); // a round trip over the same links
        QVERIFY(log->isPaused);
        session->stream->setAutoCredit(true);
        session->stream->consumed(session->receivedBytes);
        WAIT_UNTIL(session->all.out.size() == output.size());
        QVERIFY(!log->isPaused);
        session.reset();
        WAIT_UNTIL(!agents.b.runtime.attachment);
    }

    void aSlowProcessPausesRoutedInput()
    {
        Agents agents;
        agents.b.runtime.add("web");
        const auto session =
            agents.open(api::kContainerExec, {.name = "web", .command = {"cat"}, .input = true});
        FakeAttachment *const process = agents.b.runtime.attachment;
        constexpr qsizetype kLines = 100;
        const QByteArray line = api::toJsonLine(api::ContainerInput{QByteArray(30'000, 'x')});
        session->stream->write(line.repeated(kLines));
        WAIT_UNTIL(process->input.size() > containers::AttachmentStream::kMaxQueuedBytes);
        for (int roundTrip = 0; roundTrip < 10; ++roundTrip)
            QVERIFY(agents.call(api::kContainerGet, {"web"}));
        QVERIFY(process->input.size() < 600'000);
        QVERIFY(session->stream->queued() > 1'500'000);
        qsizetype written = 0;
        const auto drain = [&] {
            const qsizetype before = std::exchange(written, process->input.size());
            Q_EMIT process->inputWritten(written - before);
            return written;
        };
        WAIT_UNTIL(drain() == kLines * 30'000);
    }

    void badInputEndsTheStream()
    {
        Agents agents;
        agents.b.runtime.add("web");
        const QList<std::pair<QByteArray, QString>> cases{
            {"nonsense\n", code::badInput},
            {"{\"columns\": -1}\n", code::badInput},
            {"{\"data\": \"the input was not requested\"}\n", code::badInput},
            {QByteArray(api::kMaxJsonLineBytes + 1, ' '), code::limit}};
        for (const auto &[bytes, expected] : cases) {
            const auto session =
                agents.open(api::kContainerExec, {.name = "web", .command = {"sh"}});
            session->stream->write(bytes);
            WAIT_UNTIL(session->end && !agents.b.runtime.attachment);
            QCOMPARE(session->end->code, expected);
        }
    }

    void usageIsSampledOnlyWhileSubscribed()
    {
        Agents agents;
        const Container web = agents.b.runtime.add("web");
        agents.b.runtime.add("other");
        QVERIFY(agents.call(api::kContainerList));
        QCOMPARE(agents.b.runtime.samples, 0);
        const QCborMap scope = api::toMap(api::ContainerScope{"b", web.id});
        auto rows = agents.subscribe(api::kContainerUsage.name, scope);
        WAIT_UNTIL(rows->size() > 0);
        const QList<ContainerUsage> usage = decodedRows<ContainerUsage>(rows);
        QCOMPARE(rows->keys(), QStringList{web.id});
        QCOMPARE(usage[0].memoryBytes, 4096);
        QVERIFY(usage[0].cpuMillicores > 0);

        std::weak_ptr<rpc::LiveCollection> sampler;
        agents.b.methods.askCollection(
            api::kContainerUsage.name, scope, [&sampler](const auto &feed) { sampler = *feed; });
        QVERIFY(!sampler.expired());
        rows.reset();
        WAIT_UNTIL(sampler.expired());
    }

    void aFailureIsAnEventUnlessItWasRequested()
    {
        Agents agents;
        agents.a.runtime.add("crashed");
        agents.a.runtime.add("killed");
        QVERIFY(agents.call(api::kContainerAct, {"kill", "killed"}));
        for (Container &row : agents.a.runtime.rows) {
            row.state = Container::State::Exited;
            row.exitCode = 137;
            row.finished = QDateTime::currentDateTimeUtc().addSecs(60);
        }
        Q_EMIT agents.a.runtime.changed();
        QCOMPARE(agents.a.events.list.size(), 1);
        QCOMPARE(agents.a.events.list[0].subject, "crashed");
    }
};

QD_TEST_MAIN(TestContainerService)
#include "tst_container_service.moc"
