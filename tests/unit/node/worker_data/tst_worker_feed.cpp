// SPDX-License-Identifier: GPL-3.0-or-later
// A worker's store over TLS, and fleet on a worker.
#include "agent/node/workers/feed.h"
#include "agent/node/workers/remote_store.h"
#include "agent/store/v2/command.h"
#include "agent/update/delta/make_delta.h"
#include "shared/async/request_queue.h"
#include "shared/base/random.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/worker_feed.h"
#include "tests/support/heap.h"
#include "tests/support/proof.h"
#include "tests/unit/fleet/fleet_cluster.h"
#include "tests/unit/shared/rpc/small_cluster.h"

#include <QFile>
#include <QSignalSpy>

using namespace qd;
using namespace qd::test;

namespace {

const QString kWorkerId = idOf(4);
constexpr int kPatienceMs = 30'000;

struct FixedMembers final : control::Membership {
    QList<control::Member> all{{.nodeId = kWorkerId, .name = "worker", .worker = true}};
    QList<control::Member> members() const override { return all; }
    void admit(const control::NewMember &, std::function<void(Result<control::Admitted>)>) override
    {
    }
    void remove(const QString &, std::function<void(Result<void>)>) override {}
    void promote(const QString &, std::function<void(Result<void>)>) override {}
    void transferLeadership(const QString &, std::function<void(Result<QString>)>) override {}
};

struct FeedingVoter {
    LogStore store;
    rpc::Methods methods;
    control::Feature feed;
    std::unique_ptr<rpc::Server> server;
};

/// Two voters and a worker that is connected to one of them.
struct FedWorker {
    SystemClock clock;
    SharedLog log{clock};
    SmallCluster pki;
    FixedMembers members;
    std::map<QString, std::unique_ptr<FeedingVoter>> voters;
    workers::RemoteStore remote{kWorkerId, clock};

    FedWorker()
    {
        for (const QString &id : {idOf(1), idOf(2)}) {
            auto &voter = voters[id];
            voter.reset(new FeedingVoter{LogStore(log), {}, {}, {}});
            voter->feed = workers::startFeed(voter->methods, voter->store, members, clock);
            voter->server = pki.serve(voter->methods, id);
            members.all.append({id, id, "127.0.0.1", voter->server->port()});
        }
        security::Subject subject = nodeSubject(kWorkerId);
        subject.identity.kind = security::Identity::Kind::Worker;
        remote.setCredentials(pki.credentials(subject));
        remote.setVoters(members.all);
        remote.start();
    }
    FeedingVoter &current() { return *voters.at(remote.voterId()); }
    LogStore &other() { return voters.at(idOf(remote.voterId() == idOf(1) ? 2 : 1))->store; }
    Result<store::Event> read(const QString &key)
    {
        return await<store::Event>(
            [&](const auto &done) { remote.get({.key = key, .quorum = true}, done); });
    }
    Result<store::Event> write(const store::WriteRequest &request)
    {
        return await<store::Event>([&](const auto &done) { remote.write(request, done); });
    }
};

/// Follows /skydns, which every worker receives.
struct SkyMirror {
    QMap<QString, QByteArray> values;
    store::Mirror mirror;

    explicit SkyMirror(store::StoreClient &store)
        : mirror(
              store, {.key = "/skydns"},
              {[this](const store::Node *root) {
                   values.clear();
                   for (size_t i = 0; root && i < root->children.size(); ++i)
                       values.insert(root->children[i].key, root->children[i].value);
               },
               [this](const store::Event &event) { values[event.node.key] = event.node.value; },
               {}})
    {
        mirror.start();
    }
};

using Type = workers::Message::Type;

/// A further worker of the same voter, which only collects its messages.
struct Listener : QObject {
    std::shared_ptr<rpc::Connection> connection;
    std::unique_ptr<workers::Channel> channel;
    std::map<Type, QByteArrayList> payloads;

    explicit Listener(FedWorker &first)
    {
        const QString id = QString::number(first.members.all.size()).repeated(32);
        first.members.all.append({.nodeId = id, .name = id, .worker = true});
        security::Subject subject = nodeSubject(id);
        subject.identity.kind = security::Identity::Kind::Worker;
        const auto target =
            first.pki.target(*first.current().server, first.pki.credentials(subject));
        connection = dialled(target, this).value().connection;
        const auto collect = [this](const workers::Message &message) -> Result<void> {
            payloads[message.type].append(message.payload);
            return {};
        };
        channel = std::make_unique<workers::Channel>(
            connection->open(
                api::kWorkerFeed.name, api::toMap(api::FeedRequest{workers::kFeedVersion}), 0, {}),
            workers::Channel::Callbacks{collect, [](const Error &) {}});
    }
};

void startAsWorker(FleetNode &node)
{
    fleet::Service::Setup setup{.machineId = node.id(), .presenceTtl = node.ttl};
    setup.isWorker = setup.keepsUnitsWhenCutOff = true;
    node.service = std::make_unique<fleet::Service>(
        setup, node.store, std::make_unique<FakeBackend>(node.machine), node.clock,
        fleet::MachineNames());
    node.service->start();
}

} // namespace

class WorkerFeed : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aBusyVoterRenewsThePresenceFirstAndKeepsItsWorker()
    {
        FedWorker worker;
        QTRY_VERIFY_WITH_TIMEOUT(worker.remote.isConnected(), kPatienceMs);
        const auto seats = std::make_shared<std::vector<Result<Seat>>>();
        for (int second = 0; second < 7; ++second) // each fills the window until it has stalled
            RequestQueue::ofThread().submit(
                {Lane::Write, kWorkerId, RequestQueue::kWindowBytes, false},
                [seats](const Result<Seat> &seat) { seats->push_back(seat); });
        QStringList done;
        const auto write = [&](const QString &name, const store::WriteRequest &request) {
            worker.remote.write(request, [&done, name](const Result<store::Event> &written) {
                done.append(written ? name : written.error().text());
            });
        };
        write("record", store::putRequest("/_qd/network/nodes/" + kWorkerId, "{}"));
        write(
            "presence",
            store::putRequest(
                fleet::Keys().machineObject(kWorkerId),
                fleet::encode(fleet::MachineDocument{.id = kWorkerId, .isWorker = true}), 30));
        QTRY_COMPARE_WITH_TIMEOUT(done.size(), 2, kPatienceMs);
        QCOMPARE(done, QStringList({"presence", "record"}));
    }

    void eventsPrecedeTheResponseToALaterRead()
    {
        FedWorker worker;
        QCOMPARE(worker.remote.getLocal({.key = "/skydns"}).error().code, code::unreachable);
        const SkyMirror sky(worker.remote);
        QTRY_VERIFY_WITH_TIMEOUT(sky.mirror.isReady(), kPatienceMs);
        for (int i = 0; i < 20; ++i) {
            // The last values are larger than a frame and than the stream's credit.
            const QByteArray value(i < 18 ? i : 1'500'000, char('a' + i));
            worker.other().put("/skydns/key", value);
            const auto seen = await<QByteArray>([&](const auto &done) {
                worker.remote.get({.key = "/registry", .quorum = true}, [&sky, done](const auto &) {
                    done(sky.values.value("/skydns/key"));
                });
            });
            QVERIFY(seen && *seen == value);
        }
    }

    /// Only a change for several workers of one voter is compressed.
    void severalWorkersReceiveALargeValue()
    {
        FedWorker first;
        QTRY_VERIFY_WITH_TIMEOUT(first.remote.isConnected(), kPatienceMs);
        first.members.all.append({.nodeId = idOf(5), .name = "second", .worker = true});
        security::Subject subject = nodeSubject(idOf(5));
        subject.identity.kind = security::Identity::Kind::Worker;
        workers::RemoteStore second(idOf(5), first.clock);
        second.setCredentials(first.pki.credentials(subject));
        second.setVoters({*std::ranges::find(
            first.members.all, first.remote.voterId(), &control::Member::nodeId)});
        second.start();
        const SkyMirror one(first.remote);
        const SkyMirror two(second);
        QTRY_VERIFY_WITH_TIMEOUT(one.mirror.isReady() && two.mirror.isReady(), kPatienceMs);
        for (const int size : {10, 2'000, 1'500'000}) {
            const QByteArray value(size, 'v');
            first.other().put("/skydns/key", value);
            QTRY_VERIFY_WITH_TIMEOUT(one.values.value("/skydns/key") == value, kPatienceMs);
            QTRY_VERIFY_WITH_TIMEOUT(two.values.value("/skydns/key") == value, kPatienceMs);
        }
    }

    void aChangeOfALargeValueIsSentAsADelta()
    {
        FedWorker worker;
        QTRY_VERIFY_WITH_TIMEOUT(worker.remote.isConnected(), kPatienceMs);
        const QSignalSpy lost(&worker.remote, &workers::RemoteStore::disconnected);
        Listener second(worker);
        QTRY_VERIFY_WITH_TIMEOUT(second.payloads.contains(Type::Snapshot), kPatienceMs);
        SeededRandom random(3);
        QByteArray value;
        while (value.size() < 25'000)
            value += QByteArray::number(random.below(1'000'000'000), 36);
        for (int i = 0; i < 30; ++i) {
            value.replace(qsizetype(random.below(20'000)), qsizetype(random.below(20)), "changed");
            worker.other().put("/skydns/key", value);
            if (i % 7 == 0)
                QCOMPARE(worker.read("/skydns/key").value().node.value, value);
        }
        QTRY_COMPARE_WITH_TIMEOUT(second.payloads[Type::Delta].size(), 29, kPatienceMs);
        QVERIFY(second.payloads[Type::Delta].join().size() < 29 * 300);
        QVERIFY(lost.isEmpty());
    }

    /// The fixture has one frame on each line, as a voter of that release sent them for /skydns.
    void readsRecordedFramesAndRefusesADeltaOfAnotherValue()
    {
        QFile fixture(
            qEnvironmentVariable("QD_SOURCE_DIR") + "/tests/compatibility/feed-d7ef3b7e.hex");
        QVERIFY(fixture.open(QIODevice::ReadOnly));
        const QByteArray frames = QByteArray::fromHex(fixture.readAll());
        std::shared_ptr<rpc::Stream> stream;
        rpc::Methods methods;
        rpc::serve(methods, api::kWorkerFeed, [&](const auto &call) {
            stream = call.raw()->stream();
            stream->write(frames);
        });
        FedWorker worker;
        const auto server = worker.pki.serve(methods, idOf(3));
        worker.remote.setVoters({{idOf(3), "old", "127.0.0.1", server->port()}});
        const auto valueOf = [&worker](const QString &name) {
            return worker.remote.getLocal({.key = "/skydns/" + name})
                .value_or(store::Event())
                .node.value;
        };
        const QByteArray last(2'000, 'b');
        QTRY_VERIFY_WITH_TIMEOUT(valueOf("key") == last && valueOf("gone").isEmpty(), kPatienceMs);
        QCOMPARE(valueOf("first"), QByteArray(2'000, 'f'));

        std::optional<QByteArray> whenLost;
        connect(&worker.remote, &workers::RemoteStore::disconnected, server.get(), [&] {
            whenLost = valueOf("key");
        });
        const QByteArray patch = update::delta::makePatch(frames + '!', frames, 1).value();
        const store::Event event{.node = {.key = "/skydns/key", .value = patch}};
        stream->write(workers::Channel::encode({Type::Delta, 0, store::encodeOutcome(event)}));
        stream->write(workers::Channel::encode({Type::Commit, 1'000}));
        QTRY_VERIFY_WITH_TIMEOUT(whenLost == last, kPatienceMs);
    }

    void anIdleConnectionKeepsNoBuffers()
    {
        FedWorker worker;
        LogStore &store = worker.voters.begin()->second->store;
        for (int i = 0; i < 100; ++i)
            store.put("/skydns/" + QString::number(i), QByteArray(2'000, 'v'));
        QTRY_VERIFY_WITH_TIMEOUT(worker.remote.isConnected(), kPatienceMs);
        const qint64 before = heapBytes();
        std::array<Listener, 3> listeners{Listener(worker), Listener(worker), Listener(worker)};
        for (Listener &each : listeners) {
            QTRY_VERIFY_WITH_TIMEOUT(each.payloads.contains(Type::Snapshot), kPatienceMs);
            each.payloads.clear();
        }
        const auto kibForBothEnds = [before] { return (heapBytes() - before) / 3 / 1024; };
        QTRY_VERIFY2(kibForBothEnds() < 400, QByteArray::number(kibForBothEnds()).constData());
    }

    /// A voter keeps the compressed values of a snapshot for the next worker.
    void eachSnapshotHasTheCurrentLargeValue()
    {
        FedWorker first;
        QTRY_VERIFY_WITH_TIMEOUT(first.remote.isConnected(), kPatienceMs);
        first.members.all.append({.nodeId = idOf(5), .name = "second", .worker = true});
        security::Subject subject = nodeSubject(idOf(5));
        subject.identity.kind = security::Identity::Kind::Worker;
        for (const char filler : {'a', 'b'}) {
            const QByteArray value(2'000, filler);
            first.other().put("/skydns/key", value);
            for (int connection = 0; connection < 2; ++connection) {
                workers::RemoteStore second(idOf(5), first.clock);
                second.setCredentials(first.pki.credentials(subject));
                second.setVoters({first.members.all.at(1)});
                second.start();
                QTRY_VERIFY_WITH_TIMEOUT(second.isConnected(), kPatienceMs);
                QCOMPARE(second.getLocal({.key = "/skydns/key"}).value().node.value, value);
            }
        }
    }

    void theVoterRefusesWhatThePolicyDenies()
    {
        FedWorker worker;
        QTRY_VERIFY_WITH_TIMEOUT(worker.remote.isConnected(), kPatienceMs);
        worker.other().put("/_qd/tokens/secret", "x");
        worker.other().put("/registry/secrets/default/db", "x");
        QCOMPARE(worker.read("/_qd/tokens/secret").error().code, code::denied);
        QCOMPARE(worker.read("/registry/secrets/default/db").error().code, QString("etcd.100"));
        const QString foreign = Keys().capacity(idOf(1));
        QCOMPARE(worker.write(fleet::putRequest(foreign, "{}")).error().code, code::denied);
        QVERIFY(!worker.other().value(foreign));
        QVERIFY(worker.write(fleet::putRequest(Keys().capacity(kWorkerId), "{}")));
        QCOMPARE(worker.read(Keys().capacity(kWorkerId))->node.value, QByteArray("{}"));
    }

    void failsOver_data()
    {
        QTest::addColumn<QString>("fault");
        for (const char *fault : {"crash", "partition", "snapshot"})
            QTest::newRow(fault) << QString(fault);
    }
    void failsOver()
    {
        QFETCH(QString, fault);
        FedWorker worker;
        const SkyMirror sky(worker.remote);
        QTRY_VERIFY_WITH_TIMEOUT(sky.mirror.isReady(), kPatienceMs);
        LogStore &other = worker.other();
        if (fault == "crash")
            worker.current().server.reset();
        else if (fault == "partition")
            worker.current().store.setConnected(false);
        else
            worker.current().store.restoreFromSnapshot();
        other.put("/skydns/key", "missed");
        QTRY_VERIFY_WITH_TIMEOUT(worker.read("/skydns/key").has_value(), kPatienceMs);
        QTRY_COMPARE_WITH_TIMEOUT(sky.values.value("/skydns/key"), "missed", kPatienceMs);
    }

    void unitsOutlastAnOutageButNotTheirWorker()
    {
        Cluster cluster(1, 4);
        cluster.nodes.push_back(std::make_unique<FleetNode>(2, cluster.log, cluster.clock, 4));
        FleetNode &voter = cluster[1];
        FleetNode &worker = cluster[2];
        startAsWorker(worker);
        QTRY_VERIFY(cluster.allThere());
        QVERIFY(submit(voter, kHello));
        voter.store.put(Keys().target(kHello), worker.id().toLatin1());
        voter.store.put(Keys().targetState(kHello), "launched");
        QTRY_COMPARE(cluster.running(kHello), QList<int>{2});

        voter.store.setConnected(false);
        worker.store.setConnected(false);
        cluster.pass(10'000, 10);
        worker.kill();
        startAsWorker(worker);
        cluster.pass(5'000, 10);
        voter.store.setConnected(true); // every presence has expired, and the voter is back first
        QTRY_VERIFY_WITH_TIMEOUT(voter.service->isEngineLeader(), kPatienceMs);
        QTRY_VERIFY(voter.service->state().machines().contains(voter.id()));
        cluster.pass(1'000, 1);
        worker.store.setConnected(true);
        QTRY_VERIFY_WITH_TIMEOUT(cluster.allThere(), kPatienceMs);
        QCOMPARE(cluster.running(kHello), QList<int>{2});
        QVERIFY(!worker.machine.done.contains("stop " + kHello));
        QVERIFY(!voter.machine.done.contains("start " + kHello));
        QVERIFY(!worker.service->isEngineLeader());

        worker.crash();
        for (int i = 0; i < 60 && cluster.running(kHello).isEmpty(); ++i)
            cluster.pass(500, 1);
        QCOMPARE(cluster.running(kHello), QList<int>{1});
    }
};

QD_TEST_MAIN(WorkerFeed)
#include "tst_worker_feed.moc"
