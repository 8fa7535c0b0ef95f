// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/external_etcd/etcd_client.h"
#include "agent/cluster/external_etcd/log_state.h"
#include "tests/support/proof.h"

#include <QRandomGenerator>

using namespace qd;
using namespace qd::externalstore;

namespace {

constexpr qint64 kSecondUs = 1'000'000;

struct Log : LogState {
    Log()
        : LogState([](const std::function<void()> &) {})
    {
    }
    /// Appends the next entry of the node, which is also its writer.
    auto append(quint64 node, qint64 seconds, Entry entry = {})
    {
        entry.writer = entry.candidate = node;
        entry.sequence = lastSequence(node) + 1;
        entry.clockUs = seconds * kSecondUs;
        return apply(++revision, entry).value_or(std::vector<Result<store::Event>>());
    }
    bool has(const QString &key) const { return keyspace().get({key}).has_value(); }

    qint64 revision = 0;
};

Entry randomEntry(QRandomGenerator &random, qint64 revision)
{
    Entry entry;
    entry.writer = entry.candidate = 1 + random.bounded(3);
    entry.sequence = quint64(revision + random.bounded(5));
    entry.clockUs = (revision + random.bounded(4)) * kSecondUs / 2;
    if (random.bounded(10) == 0)
        entry.nextLeader = random.bounded(3);
    if (random.bounded(10) == 0)
        entry.aheadUs = random.bounded(1'000'000);
    for (int count = random.bounded(4); count > 0; --count) {
        store::WriteRequest request;
        request.kind = store::WriteRequest::Kind(random.bounded(3));
        request.key = QStringLiteral("/%1/%2").arg(random.bounded(3)).arg(random.bounded(3));
        request.value = QByteArray::number(random.generate());
        request.recursive = random.bounded(2);
        if (random.bounded(3) == 0)
            request.ttl = random.bounded(5);
        entry.writes.push_back(request);
    }
    return entry;
}

} // namespace

class TestLogState : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void writesOfOneEntryGetTheirOwnIndexes()
    {
        Log log;
        const auto outcomes = log.append(
            1, 1, {.writes = {{.key = "/a"}, {.key = "/a", .prevExist = false}, {.key = "/b"}}});
        QCOMPARE(outcomes.size(), 3U);
        QCOMPARE(outcomes[0]->node.modifiedIndex, 1U);
        QCOMPARE(outcomes[1].error().code, store::etcdErrorCode(105));
        QCOMPARE(outcomes[2]->node.modifiedIndex, 2U);
    }
    void aRepeatedOrOvertakenEntryIsNotApplied()
    {
        Log log;
        Entry entry{.writer = 7, .sequence = 2, .writes = {{.key = "/a"}}};
        QVERIFY(log.apply(1, entry));
        QVERIFY(!log.apply(2, entry));
        entry.sequence = 1;
        QVERIFY(!log.apply(3, entry));
        QCOMPARE(log.keyspace().index(), 1U);
    }
    void aTtlCountsFromTheStoresTimeWhenTheWritersClockLags()
    {
        Log log;
        log.append(1, 100);
        log.append(2, 50, {.writes = {{.key = "/lease", .ttl = 5}}});
        log.append(1, 104);
        QVERIFY(log.has("/lease"));
        log.append(1, 105);
        QVERIFY(!log.has("/lease"));
    }
    void aLeaderIsReplacedOnlyWhenItIsSilentOrResigns()
    {
        Log log;
        log.append(1, 10);
        log.append(1, 12);
        log.append(2, 15);
        QCOMPARE(log.leader(), 1U);
        log.append(2, 16);
        QCOMPARE(log.leader(), 2U);
        log.append(1, 16, {.nextLeader = 0}); // too late to resign
        QCOMPARE(log.leader(), 2U);
        log.append(2, 16, {.nextLeader = 0});
        QCOMPARE(log.leader(), 0U);
        log.append(3, 16);
        log.append(1, 16, {.nextLeader = 2});
        QCOMPARE(log.leader(), 2U);
        QCOMPARE(log.term(), 4U);
    }
    void aFrozenKeyspaceRejectsWritesAndKeepsItsTtls()
    {
        Log log;
        log.append(1, 10, {.writes = {{.key = "/lease", .ttl = 5}, {.key = store::kFreezeKey}}});
        Log restored;
        QVERIFY(restored.restore(log.save()));
        const auto outcomes = restored.append(1, 60, {.writes = {{.key = "/late"}}});
        QCOMPARE(outcomes.at(0).error().code, code::noLeader);

        const store::WriteRequest thaw{store::WriteRequest::Kind::Delete, store::kFreezeKey};
        const auto migrated = initialState(saved(restored.keyspace()), {thaw, {.key = "/new"}}, 0);
        Log copy;
        QVERIFY(migrated && copy.restore(*migrated));
        QCOMPARE(copy.keyspace().get({"/lease"})->node.ttl.value_or(0), 5);
        QCOMPARE(copy.keyspace().get({"/new"})->node.modifiedIndex, 4U);
        QVERIFY(!copy.has("/late"));
    }
    void aMigratedKeyHasItsTtlInsteadOfItsReservation()
    {
        store::Keyspace source([](const std::function<void()> &) {});
        store::Command command;
        command.clockUs = 1'000'000;
        command.write.key = "/_coreos.com/fleet/lease/engine-leader";
        command.expirationUs = store::KeptKeys::reservation(command.clockUs, 10);
        QVERIFY(source.apply(1, 1, command));
        const auto migrated = initialState(saved(source), {}, 0);
        Log copy;
        QVERIFY(migrated && copy.restore(*migrated));
        QCOMPARE(copy.keyspace().nextExpiryUs(), 11'000'000);
    }
    void aNodeThatStartsFromAnyCheckpointReachesTheSameState()
    {
        for (quint32 seed = 1; seed <= 20; ++seed) {
            QRandomGenerator random(seed);
            Log direct;
            Log restarted;
            for (qint64 revision = 1; revision <= 100; ++revision) {
                const Entry entry = randomEntry(random, revision);
                direct.apply(revision, entry);
                const auto decoded = decodeEntry(encodeEntry(entry));
                QVERIFY(decoded);
                restarted.apply(revision, *decoded);
                if (random.bounded(10) == 0)
                    QVERIFY(restarted.restore(restarted.save()));
            }
            QVERIFY(direct.keyspace().index() > 0);
            QCOMPARE(restarted.save(), direct.save());
        }
    }
    void otherVersionsAreRejected()
    {
        QByteArray entry = encodeEntry({});
        QByteArray checkpoint = Log().save();
        entry[0] = checkpoint[0] = kLayoutVersion + 1;
        QVERIFY(!decodeEntry(entry));
        QVERIFY(!Log().restore(checkpoint));
    }
    void inconsistentSettingsAreRejected()
    {
        const auto error = [](node::ExternalEtcdOptions options) {
            options = node::overridden({{"endpoints", "http://127.0.0.1:1"}}, options);
            const auto client = EtcdClient::create(options);
            return client ? QString() : client.error().text();
        };
        QCOMPARE(error({}), QString());
        QVERIFY(error({{"endpoints", "127.0.0.1"}}).contains("--etcd-endpoints"));
        QVERIFY(error({{"cafile", "/ca"}}).contains("https://"));
        QVERIFY(error({{"certfile", "/certificate"}}).contains("--etcd-keyfile"));
        QVERIFY(error({{"username", "qd"}}).contains("--etcd-password-file"));
        QVERIFY(error({{"prefix", QString(257, u'x')}}).contains("256"));
    }
};

QD_TEST_MAIN(TestLogState)
#include "tst_log_state.moc"
