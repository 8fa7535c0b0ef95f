// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/membership/engine/lost_quorum.h"
#include "agent/store/client/operations.h"
#include "agent/store/encryption/encrypted_store.h"
#include "shared/net/security/authority.h"
#include "shared/net/security/sealing.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"
#include "tests/support/time_bound.h"

#include <QEventLoop>
#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;
using namespace qd::encryption;
using store::Event;
using store::putRequest;

namespace {

const QString kPath = QStringLiteral("/registry/secrets/default/db");

/// Hangs if the store completes the write inside the call, which it must not.
Result<Event> writeTo(store::StoreClient &client, const store::WriteRequest &request)
{
    QEventLoop loop;
    Result<Event> outcome;
    client.write(request, [&](const Result<Event> &result) {
        outcome = result;
        loop.quit();
    });
    loop.exec();
    return outcome;
}

QString describe(const Result<Event> &event)
{
    if (!event)
        return event.error().code + event.error().detail.value("cause");
    const QByteArray previous = event->prevNode.value_or(store::Node()).value;
    return event->action + event->node.key +
           QString::fromLatin1(event->node.value + '<' + previous);
}

store::WriteRequest randomWrite(QRandomGenerator &random, quint64 lastIndex)
{
    const QStringList keys{
        kPath, "/x/../registry//secrets/default/db", "/registry/secrets/default",
        "/_qd/_secrets/a"};
    const QByteArrayList values{"", "hunter1", "hunter2"};
    auto request = putRequest(keys[random.bounded(4)], values[random.bounded(3)]);
    if (random.bounded(4) == 0)
        request.kind = store::WriteRequest::Kind(random.bounded(3));
    request.recursive = request.kind == store::WriteRequest::Kind::Delete;
    if (random.bounded(2) == 0)
        request.prevValue = values[random.bounded(3)];
    if (random.bounded(4) == 0)
        request.prevIndex = lastIndex;
    if (random.bounded(4) == 0)
        request.prevExist = random.bounded(2) == 0;
    return request;
}

struct NewCluster {
    NewCluster()
    {
        QVERIFY(secrets.directory().setNewCluster(true));
        QVERIFY(secrets.useCa(*security::makeKey()));
    }
    QByteArray stored() { return raw.store().getLocal({.key = kPath})->node.value; }

    QTemporaryDir state;
    QTemporaryDir log;
    SystemClock clock;
    test::SingleStore raw{log.path()};
    EncryptedStore secrets{{state.path(), 1, {}}, raw.store(), clock};
};

struct ValueCollector : store::NodeVisitor {
    void enter(const store::PassedNode &node) override { values.append(node.value); }
    void leave(const store::PassedNode &) override {}
    QByteArray values;
};

} // namespace

class TestEncryption : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void everyChangeOfASealedValueIsDetected()
    {
        Keyring keys;
        const QByteArray root = *security::makeSealingKey();
        keys.add(root);
        const Record record = *recordWithNewKey(keys, root, 1);
        QVERIFY(*decodeRecord(encodeRecord(record)) == record);
        QCOMPARE(*rootsIn(record, keys), QByteArrayList{root});
        const QByteArray sealed = *keys.seal(record.keyId, kPath, "hunter2");
        QCOMPARE(*keys.open(kPath, sealed), "hunter2");
        QVERIFY(*keys.seal(record.keyId, kPath, "hunter2") != sealed);
        QVERIFY(!keys.open(kPath + "2", sealed));
        QVERIFY(!Keyring().open(kPath, sealed));
        for (qsizetype at = 7; at < sealed.size(); ++at) { // after the magic number
            QByteArray changed = sealed;
            changed[at] = char(changed[at] ^ 1);
            QVERIFY(!keys.open(kPath, changed));
            QVERIFY(!keys.open(kPath, sealed.left(at)));
        }
    }

    /// Computed with Python's hmac and cryptography modules.
    void formatOneStaysReadable()
    {
        Keyring keys;
        keys.add(rootKeyOf("-----BEGIN TEST-----\r\nAAAA\r\nBBBB\r\n-----END TEST-----\r\n"));
        const QByteArray sealed =
            QByteArray::fromHex("0071642d656e63016b5644065a2a20604873616c7473616c740001020304050607"
                                "08090a0bba50471e1886285cbcbbe31583bbc75ff0ded8e2b2d85b");
        QCOMPARE(keys.open(kPath, sealed).value_or(""), "hunter2");
    }

    void behavesLikeAPlainStore()
    {
        NewCluster cluster;
        const QTemporaryDir log;
        test::SingleStore plain(log.path());
        for (int i = 0; i < 2; ++i) // the record's writes, so that the indexes match
            QVERIFY(writeTo(plain.store(), putRequest(kRecordKey, "")));
        QVERIFY(writeTo(plain.store(), putRequest(kPath, "hunter1")));
        QVERIFY(writeTo(cluster.secrets, putRequest(kPath, "hunter1")));
        QStringList expected;
        QStringList seen;
        const store::WatchRequest all{.key = "/", .recursive = true, .stream = true};
        const auto one = plain.store().watch(all, [&](const auto &e) { expected << describe(e); });
        const auto two = cluster.secrets.watch(all, [&](const auto &e) { seen << describe(e); });
        QRandomGenerator random(1);
        for (int step = 0; step < 600; ++step) {
            const auto request = randomWrite(random, plain.storeIndex());
            QCOMPARE(
                describe(writeTo(cluster.secrets, request)),
                describe(writeTo(plain.store(), request)));
            ValueCollector ours;
            ValueCollector theirs;
            QVERIFY(cluster.secrets.walkLocal({"/", true}, ours));
            QVERIFY(plain.store().walkLocal({"/", true}, theirs));
            QCOMPARE(ours.values, theirs.values);
        }
        QCOMPARE(seen, expected);
        QCOMPARE(describe(cluster.secrets.history("/", true)->events.back()), expected.last());
        for (const QFileInfo &info : QDir(cluster.log.path()).entryInfoList(QDir::Files)) {
            QFile file(info.filePath());
            QVERIFY(file.open(QIODevice::ReadOnly) && !file.readAll().contains("hunter"));
        }
    }

    void anUnreadableValueIsAnErrorUntilItIsReplaced()
    {
        NewCluster cluster;
        QVERIFY(writeTo(cluster.secrets, putRequest(kPath, "hunter2")));
        QStringList seen;
        const auto watch = cluster.secrets.watch(
            {"/registry", true, true}, [&](const auto &e) { seen << describe(e); });
        QVERIFY(writeTo(cluster.raw.store(), putRequest(kPath, cluster.stored() + 'x')));
        ValueCollector walk;
        QCOMPARE(describe(cluster.secrets.getLocal({kPath})), code::corrupt);
        QCOMPARE(describe(cluster.secrets.getLocal({"/", true})), code::corrupt);
        QVERIFY(!cluster.secrets.walkLocal({"/registry", true}, walk));
        QVERIFY(!cluster.secrets.history(kPath, false));
        QVERIFY(writeTo(cluster.secrets, putRequest(kPath, "new")));
        QCOMPARE(cluster.secrets.getLocal({kPath})->node.value, "new");
        QCOMPARE(seen, QStringList{code::corrupt});
    }

    void aMissingKeyNeverLeadsToPlaintext()
    {
        NewCluster cluster;
        for (const QByteArray &record :
             {encodeRecord({.keyId = QByteArray(kKeyIdBytes, 'x')}),
              QByteArray(R"({"version":2})")}) {
            QVERIFY(writeTo(cluster.raw.store(), putRequest(kRecordKey, record)));
            QCOMPARE(describe(writeTo(cluster.secrets, putRequest(kPath, "a"))), code::corrupt);
        }
    }

    void theKeyDirectoryOutlivesTheCa()
    {
        NewCluster cluster;
        QVERIFY(writeTo(cluster.secrets, putRequest(kPath, "hunter2")));
        QVERIFY(cluster.secrets.useCa(*security::makeKey()));
        const Keyring loaded = KeyDirectory(cluster.state.path()).load();
        QCOMPARE(loaded.open(kPath, cluster.stored()).value_or(""), "hunter2");
    }

    void otherWritesPassStraightThrough()
    {
        struct Counter : store::StoreClient {
            void get(const store::GetRequest &, store::EventHandler) override {}
            void write(const store::WriteRequest &, store::EventHandler) override { ++writes; }
            std::unique_ptr<store::Watch>
            watch(const store::WatchRequest &, store::WatchHandler) override
            {
                return {};
            }
            Result<Event> getLocal(const store::GetRequest &) const override { return {}; }
            Result<quint64>
            walkLocal(const store::GetRequest &, store::NodeVisitor &) const override
            {
                return {};
            }
            Result<store::History> history(const QString &, bool) const override { return {}; }
            bool isLeader() const override { return true; }
            int writes = 0;
        } counter;
        constexpr int kWrites = 200'000;
        const QTemporaryDir state;
        const SystemClock clock;
        EncryptedStore secrets({state.path(), 1, {}}, counter, clock);
        const auto request = putRequest("/registry/pods/default/web-5d9c7b", "value");
        const std::clock_t start = std::clock();
        for (int i = 0; i < kWrites; ++i)
            secrets.write(request, {});
        const double nanoseconds = 1e9 * double(std::clock() - start) / CLOCKS_PER_SEC / kWrites;
        qInfo() << nanoseconds << "ns per write";
        QCOMPARE(counter.writes, kWrites);
        QD_TIME_BOUND(nanoseconds < 1'000);
    }

    void recoveryNeedsALostQuorumAndFindsTheNewestLog()
    {
        QRandomGenerator random(1);
        for (int round = 0; round < 2'000; ++round) {
            const int voters = random.bounded(1, 8);
            recovery::Survey survey;
            int survivors = 0;
            quint64 best = 0;
            for (int id = 1; id <= voters; ++id) {
                recovery::MemberReport member{raft::NodeId(id), {}, {}};
                member.lastTerm = random.bounded(3U);
                member.lastIndex = random.bounded(10U);
                if (id > 1 && random.bounded(3) > 0) {
                    member.failure = "down";
                } else {
                    ++survivors;
                    best = std::max<quint64>(best, member.lastTerm * 10 + member.lastIndex);
                }
                survey.membership.voters.push_back(member.id);
                survey.others << member;
            }
            survey.self = survey.others.takeFirst();
            const auto newest = recovery::newestSurvivor(survey);
            QCOMPARE(newest.lastTerm * 10 + newest.lastIndex, best);
            QCOMPARE(recovery::requireLostQuorum(survey).has_value(), 2 * survivors <= voters);
            QCOMPARE(recovery::mayHaveLostWrites(survey), 2 * survivors < voters);
            survey.self.hasLeader = true;
            QVERIFY(!recovery::requireLostQuorum(survey));
        }
    }
};

QD_TEST_MAIN(TestEncryption)
#include "tst_encryption.moc"
