// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/collection_relay.h"
#include "agent/node/events/audit_log.h"
#include "agent/node/events/event_log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/events.h"
#include "tests/support/heap.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"
#include "tests/unit/shared/rpc/small_cluster.h"

#include <QTemporaryDir>

using namespace qd;
using namespace qd::events;
using namespace qd::test;
using security::Role;

namespace {

constexpr int kWaitMs = 30'000;

QString nodeName(const QString &id)
{
    return "node-" + id;
}

/// One node's view of a store. Without a quorum its writes fail.
class NodeStore final : public store::StoreClient {
public:
    explicit NodeStore(store::StoreClient &store)
        : m_store(store)
    {
    }
    void get(const store::GetRequest &request, store::EventHandler done) override
    {
        m_store.get(request, std::move(done));
    }
    void write(const store::WriteRequest &request, store::EventHandler done) override
    {
        ++writes;
        if (hasQuorum)
            m_store.write(request, std::move(done));
        else
            QTimer::singleShot(0, [done] { done(fail(code::noLeader, "no leader")); });
    }
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override
    {
        return m_store.watch(request, std::move(handler));
    }
    Result<store::Event> getLocal(const store::GetRequest &request) const override
    {
        return m_store.getLocal(request);
    }
    Result<quint64> walkLocal(const store::GetRequest &, store::NodeVisitor &) const override
    {
        return fail(code::unsupported, {});
    }
    Result<store::History> history(const QString &, bool) const override
    {
        return fail(code::unsupported, {});
    }
    bool isLeader() const override { return false; }

    bool hasQuorum = true;
    int writes = 0;

private:
    store::StoreClient &m_store;
};

struct SkippingClock final : Clock {
    SystemClock real;
    qint64 skippedMs = 0;
    qint64 monotonicMs() const override { return real.monotonicMs() + skippedMs; }
    qint64 wallUs() const override { return real.wallUs(); }
};

struct World {
    QTemporaryDir storeDirectory;
    QTemporaryDir queueDirectory;
    SingleStore single{storeDirectory.path()};
    NodeStore store{single.store()};
    SkippingClock clock;
    int runs = 0;

    std::unique_ptr<AuditLog> audit()
    {
        auto log = std::make_unique<AuditLog>(
            AuditLog::Setup{
                "one", QStringLiteral("run%1").arg(++runs), queueDirectory.path(), nodeName},
            store, clock);
        log->start();
        return log;
    }
    std::unique_ptr<EventLog> events(NodeStore &view)
    {
        auto log = std::make_unique<EventLog>(
            EventLog::Setup{"one", QStringLiteral("run%1").arg(++runs), {}, nodeName, nodeName},
            view, clock);
        log->start();
        return log;
    }
    bool put(const QString &key, const QByteArray &value)
    {
        const store::WriteRequest request{.key = key, .value = value};
        return await<store::Event>([&](auto done) { single.store().write(request, done); })
            .has_value();
    }
    std::vector<store::Node> segments(const QString &partition) const
    {
        const auto found = store.getLocal({.key = "/_qd/_log/" + partition});
        return found ? found->node.children : std::vector<store::Node>();
    }
    qsizetype storedBytes(const QString &partition) const
    {
        qsizetype bytes = 0;
        for (const store::Node &segment : segments(partition))
            bytes += segment.value.size();
        return bytes;
    }
};

template <class Row, class Log>
QList<Row> rowsOf(Log &log)
{
    QList<Row> rows;
    const auto opened = await<rpc::CollectionPtr>([&](auto done) { log.subscribe(done); });
    for (const QByteArray &row : opened ? (*opened)->rows() : QMap<QString, QByteArray>())
        rows.append(codec::fromCbor<Row>(QCborValue::fromCbor(row).toMap()).value_or(Row()));
    return rows;
}

bool isAllStored(AuditLog &log)
{
    const auto rows = rowsOf<AuditRecord>(log);
    return std::none_of(rows.begin(), rows.end(), [](const auto &row) { return row.pending; });
}

class OneMember final : public control::Membership {
public:
    control::Member member;
    QList<control::Member> members() const override { return {member}; }
    void admit(const control::NewMember &, std::function<void(Result<control::Admitted>)>) override
    {
    }
    void remove(const QString &, std::function<void(Result<void>)>) override {}
    void promote(const QString &, std::function<void(Result<void>)>) override {}
    void transferLeadership(const QString &, std::function<void(Result<QString>)>) override {}
};

} // namespace

class TestEventLogs : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void aBurstIsBatchedAndExpires()
    {
        World world;
        const auto log = world.audit();
        for (int i = 0; i < 1'000; ++i) {
            log->record({"root", "etcd", "PUT", QString::number(i), 200});
            QCoreApplication::processEvents();
        }
        QTRY_VERIFY_WITH_TIMEOUT(isAllStored(*log), kWaitMs);
        QCOMPARE(rowsOf<AuditRecord>(*log).size(), 1'000);
        QVERIFY2(world.store.writes <= 20, qPrintable(QString::number(world.store.writes)));
        const qint64 ttl = world.segments("audit/changes").at(0).ttl.value_or(0);
        QVERIFY(ttl > 7 * 86'400 - 600 && ttl <= 7 * 86'400);
    }

    void rowsTakeMemoryOnlyWhileSubscribed()
    {
        constexpr int kRecords = 2'000;
        World world;
        const auto writer = world.audit();
        for (int i = 0; i < kRecords; ++i)
            writer->record({"root", "etcd", "PUT", QString::number(i), 200});
        QTRY_VERIFY_WITH_TIMEOUT(isAllStored(*writer), kWaitMs);

        const auto held = await<rpc::CollectionPtr>([&](auto done) { writer->subscribe(done); });
        const qint64 before = test::heapBytes();
        const auto reader = world.audit();
        const auto open = [&] {
            return *await<rpc::CollectionPtr>([&](auto done) { reader->subscribe(done); });
        };
        const std::weak_ptr unused = open();
        const qint64 revision = unused.lock()->revision();
        QVERIFY(world.put("/_qd/_log/audit/changes/a", emptySegment()));
        QCOMPARE(unused.lock()->size(), kRecords);
        QVERIFY(unused.lock()->changedSince(revision).has_value());

        world.clock.skippedMs = ReplicatedLog::kKeepRowsMs;
        QVERIFY(world.put("/_qd/_log/audit/changes/b", emptySegment()));
        QTRY_COMPARE_WITH_TIMEOUT(unused.lock()->size(), 0, kWaitMs);
        const qint64 bytesPerRow = (test::heapBytes() - before) / kRecords;
        QVERIFY2(bytesPerRow < 100, qPrintable(QString::number(bytesPerRow)));
        QCOMPARE((*held)->size(), kRecords);

        const rpc::CollectionPtr rows = open();
        QVERIFY(rows->revision() > revision && !rows->changedSince(revision).has_value());
        writer->record({"root", "etcd", "PUT", "later", 200});
        QTRY_COMPARE_WITH_TIMEOUT(rows->size(), kRecords + 1, kWaitMs);
        for (const store::Node &segment : world.segments("audit/changes"))
            QVERIFY(world.put(segment.key, emptySegment()));
        QTRY_COMPARE_WITH_TIMEOUT(rows->size(), 0, kWaitMs);
    }

    void refusalsCannotDisplaceChanges()
    {
        World world;
        const auto log = world.audit();
        log->record({"root", "fleet", "PUT", "real.service", 201});
        for (int round = 0; round < 4; ++round) {
            for (int i = 0; i < 600; ++i) {
                const QString caller = QStringLiteral("uid %1").arg(round * 600 + i);
                log->record({caller, "fleet", "PUT", QString(250, u'x'), 403});
            }
            QTRY_VERIFY_WITH_TIMEOUT(isAllStored(*log), kWaitMs);
        }
        QTRY_VERIFY_WITH_TIMEOUT(world.storedBytes("audit/refusals") <= 512 * 1024, kWaitMs);
        const auto rows = rowsOf<AuditRecord>(*log);
        QVERIFY(rows.size() < 2'400);
        QCOMPARE(rows.first().target, "real.service");
        QCOMPARE(rows.last().caller, "uid 2399");
    }

    void repeatedRefusalsAreCounted()
    {
        World world;
        auto log = world.audit();
        for (int i = 0; i < 500; ++i)
            log->record({"uid 1000", "fleet", "PUT", "u", 403});
        log.reset();
        log = world.audit();
        const auto rows = rowsOf<AuditRecord>(*log);
        QCOMPARE(rows.size(), 21);
        QCOMPARE(rows.last().count, 480);
    }

    void withoutQuorumRecordsWaitAndAGapIsReported()
    {
        World world;
        world.store.hasQuorum = false;
        auto log = world.audit();
        constexpr int kRecords = 3'000;
        for (int i = 0; i < kRecords; ++i)
            log->record({"root", "etcd", "PUT", QString(250, u'x'), 200});
        QVERIFY(rowsOf<AuditRecord>(*log).last().pending);

        log.reset(); // the agent restarts
        world.store.hasQuorum = true;
        log = world.audit();
        QTRY_VERIFY_WITH_TIMEOUT(isAllStored(*log), kWaitMs);
        auto rows = rowsOf<AuditRecord>(*log);
        const AuditRecord gap = rows.takeFirst();
        QCOMPARE(gap.action, "log.gap");
        QVERIFY(rows.size() > 2'000 && rows.size() < kRecords);
        QCOMPARE(gap.details, QStringLiteral("lost=%1").arg(kRecords - rows.size()));
    }

    void aRecordBeforeTheStartKeepsTheQueueOfThePreviousRun()
    {
        World world;
        world.store.hasQuorum = false;
        world.audit()->record({"root", "etcd", "PUT", "/from/the/previous/run", 200});

        world.store.hasQuorum = true;
        AuditLog log(
            {"one", "later", world.queueDirectory.path(), nodeName}, world.store, world.clock);
        log.record({"root", "etcd", "PUT", "/early", 200});
        log.start();
        QTRY_VERIFY_WITH_TIMEOUT(isAllStored(log), kWaitMs);
        const auto rows = rowsOf<AuditRecord>(log);
        QCOMPARE(rows.size(), 2);
        QVERIFY(rows[0].action != "log.gap" && rows[1].action != "log.gap");
    }

    void aNewLeaderStoresWhatTheOldOneCouldNot()
    {
        World world;
        NodeStore followerStore(world.single.store());
        auto leader = world.events(world.store);
        const auto follower = world.events(followerStore);
        RaftStatus leading;
        leading.role = Node::Role::Leader;
        leader->setRaftStatus(leading);
        QVERIFY(rowsOf<ClusterEvent>(*leader).isEmpty());
        QVERIFY(rowsOf<ClusterEvent>(*follower).isEmpty());

        QVERIFY(world.put("/_coreos.com/fleet/job/first/target", "a"));
        QTRY_VERIFY_WITH_TIMEOUT(world.storedBytes("events/main") > 0, kWaitMs);
        world.store.hasQuorum = false;
        QVERIFY(world.put("/_coreos.com/fleet/job/second/target", "a"));
        leader.reset();
        follower->setRaftStatus(leading);
        QTRY_VERIFY_WITH_TIMEOUT(world.segments("events/main").size() == 2, kWaitMs);

        follower->record({.kind = "pod.evicted", .subject = "third"});
        QStringList subjects;
        for (const ClusterEvent &event : rowsOf<ClusterEvent>(*follower))
            subjects.append(event.subject);
        subjects.sort();
        QCOMPARE(subjects, QStringList({"first", "second", "third"}));
    }

    void aNewMethodIsAuditedFromItsDeclaration()
    {
        using api::Access;
        static constexpr api::Method<api::Name, void> kChange{"pod.kill", Access::Operator, ""};
        static constexpr api::Method<api::Name, void> kRead{
            "pod.secrets", Access::Operator, "", api::Effect::Read};
        World world;
        const auto log = world.audit();
        rpc::Methods methods;
        methods.setChangeObserver(std::bind_front(&AuditLog::observe, log.get()));
        rpc::CallPtr running;
        rpc::serve(methods, kChange, [&running](const auto &call) { running = call.raw(); });
        rpc::serve(methods, kRead, [](const auto &call) { call.reply({}); });
        const SmallCluster cluster;
        const auto server = cluster.serve(methods);
        const auto client = dialled(
            cluster.target(*server, cluster.credentials(personSubject(Role::Operator))), this);
        QVERIFY(client.has_value());
        QVERIFY(ask(*client->connection, kRead.name).has_value());
        client->connection->call(kChange.name, api::toMap(api::Name{"web"}), 0, {});
        QTRY_VERIFY_WITH_TIMEOUT(running != nullptr, kWaitMs);
        QCOMPARE(rowsOf<AuditRecord>(*log).value(0).error, AuditRecord::kNoResult);

        running->reply(QCborMap());
        const auto rows = rowsOf<AuditRecord>(*log);
        QCOMPARE(rows.size(), 1);
        QCOMPARE(
            QStringList({rows[0].caller, rows[0].action, rows[0].target, rows[0].resultName()}),
            QStringList({"operator anna", "pod.kill", "web", "ok"}));
    }

    void aRelayedSubscriptionNeedsTheRole()
    {
        rpc::Collection<AuditRecord> rows(&AuditRecord::id);
        rpc::Methods methods;
        rpc::serve(methods, api::kAudit, rows);
        const SmallCluster cluster;
        const auto server = cluster.serve(methods, "0b");
        OneMember members;
        members.member = {"0b", "far", "127.0.0.1", server->port()};
        control::NodeLinks links(cluster.credentials(nodeSubject()), "0a", members);
        for (const Role role : {Role::Viewer, Role::Operator}) {
            control::CollectionRelay relay(links, "0b", api::kAudit.name, {}, "id", role);
            const auto started = await<void>([&](auto done) { relay.start(done); });
            QCOMPARE(
                started ? QString() : started.error().code,
                role == Role::Viewer ? code::denied : QString());
        }
    }
};

QD_TEST_MAIN(TestEventLogs)
#include "tst_event_logs.moc"
