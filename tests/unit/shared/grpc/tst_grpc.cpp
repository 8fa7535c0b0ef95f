// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/protection.h"
#include "agent/store/etcd_api/service.h"
#include "agent/store/etcd_api/v3/permissions.h"
#include "agent/store/v3/wire_schema.h"
#include "shared/net/grpc/channel.h"
#include "shared/net/grpc/server.h"
#include "tests/support/proof.h"
#include "tests/support/single_store.h"

#include <QRandomGenerator>
#include <QTcpServer>
#include <QTemporaryDir>
#include <QTest>

using namespace qd;

namespace {

void fillRandomly(
    const kv::wire::Schema &schema, void *message, QRandomGenerator &random, int depth)
{
    using kv::wire::Kind;
    for (const kv::wire::Field &field : schema.fields) {
        for (int count = depth > 5 ? 0 : random.bounded(3); count > 0; --count) {
            void *const value = field.add(message);
            const quint64 number = random.generate64() >> random.bounded(64);
            if (field.kind == Kind::Message)
                fillRandomly(field.schema(), value, random, depth + 1);
            else if (field.isNumber())
                field.setNumber(value, field.kind == Kind::Enum ? number % 6 : number);
            else
                *static_cast<QByteArray *>(value) = QByteArray(
                    qsizetype(number % 200),
                    char(number % (field.kind == Kind::Bytes ? 256 : 128)));
        }
    }
}

template <class Message>
bool roundTrips(QRandomGenerator &random)
{
    Message message;
    fillRandomly(kv::wire::schemaOf<Message>(), &message, random, 0);
    const auto binary = kv::decode<Message>(kv::encode(message));
    const auto text = kv::fromJson<Message>(kv::toJson(message));
    return binary && text && kv::toJson(*binary) == kv::toJson(message) &&
           kv::encode(*text) == kv::encode(message);
}

Endpoint loopback(quint16 port)
{
    return {"http", "127.0.0.1", port};
}

Result<QByteArray>
callAndWait(grpc::Channel &channel, const char *path, const QByteArray &request, int timeoutMs = 0)
{
    const auto result = std::make_shared<std::optional<Result<QByteArray>>>();
    channel.call(
        path, request, {{}, timeoutMs}, [result](const auto &response) { *result = response; });
    if (!QTest::qWaitFor([&] { return result->has_value(); }, 60'000))
        return fail(code::internal, "the call did not end");
    return **result;
}

/// Answers "N" with N blocks, as fast as the stream takes them.
struct Producer final : grpc::ServerCall::Listener {
    std::shared_ptr<grpc::ServerCall> call;
    int left = 0;
    int pauses = 0;

    void received(const QByteArray &message) override
    {
        for (int i = 0; message == "flood" && i < 70; ++i)
            call->send(QByteArray(1 << 20, 'x')); // without waiting
        left = message.toInt();
        writable();
    }
    void inputEnded() override {}
    void writable() override
    {
        while (left > 0) {
            if (!call->send(QByteArray(100'000, char(--left)))) {
                ++pauses;
                return;
            }
        }
    }
};

struct ProducerServer {
    http::Server server{[](const auto &, const http::Answer &answer) { answer.send({}); }};
    std::weak_ptr<Producer> producer;

    bool start(quint16 port = 0)
    {
        server.setHttp2Handler(
            grpc::serve([this](const http::Request &request, const auto &, const auto &call) {
                if (request.path != QByteArrayView("/produce"))
                    return call->finish(grpc::Code::Unimplemented, QString::fromUtf8("100% ü"));
                const auto made = std::make_shared<Producer>();
                made->call = call;
                producer = made;
                call->listen(made);
            }));
        return server.listen(QHostAddress::LocalHost, port).has_value();
    }
};

} // namespace

class TestGrpc : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void randomMessagesRoundTrip()
    {
        QRandomGenerator random(21);
        for (int i = 0; i < 200; ++i) {
            QVERIFY(roundTrips<kv::TxnRequest>(random) && roundTrips<kv::TxnResponse>(random));
            QVERIFY(roundTrips<kv::WatchRequest>(random) && roundTrips<kv::WatchResponse>(random));
            QVERIFY(
                roundTrips<kv::MemberListResponse>(random) &&
                roundTrips<kv::StatusResponse>(random));
        }
    }

    void decodingHasLimits()
    {
        QCOMPARE(kv::encode(kv::WatchRequest{{}, {}, kv::WatchProgressRequest()}).toHex(), "1a00");
        QCOMPARE(
            kv::decode<kv::PutRequest>(QByteArray::fromHex("0a0561")).error().code, code::badInput);
        QCOMPARE(
            kv::decode<kv::PutRequest>(QByteArray::fromHex("0801")).error().code, code::badInput);
        QCOMPARE(kv::decode<kv::PutRequest>(QByteArray::fromHex("78010a0161"))->key, "a");
        QCOMPARE(
            kv::decode<kv::TxnRequest>(QByteArray::fromHex("0a000a000a00"), 2).error().code,
            code::limit);
        kv::TxnRequest deep;
        for (int i = 0; i < kv::kMaxMessageDepth / 2; ++i)
            deep.success = {{.txn = std::make_shared<kv::TxnRequest>(deep)}};
        QCOMPARE(kv::decode<kv::TxnRequest>(kv::encode(deep)).error().code, code::limit);
        QCOMPARE(kv::fromJson<kv::TxnRequest>(kv::toJson(deep)).error().code, code::limit);
    }

    void rangesNeedEveryKey()
    {
        using namespace etcd::v3;
        const auto grants = grantsOf({{"r", {QStringList{"/b*", "/a*", "/d"}, {}}}});
        const auto reads = [&](const QByteArray &key, const QByteArray &end) {
            return covers(grants, KeyAccess::of(key, end, etcd::auth::Access::Read));
        };
        QVERIFY(reads("/a", "/c") && reads("/d", {}) && reads("/bb", {}));
        QVERIFY(
            !reads("/a", "/c0") && !reads("/", "/b") && !reads("/d", "/e") &&
            !reads("/a", QByteArray(1, 0)));
        QVERIFY(!covers(grants, KeyAccess::of("/a", {}, etcd::auth::Access::Write)));
        QVERIFY(etcd::isProtectedRange("/registry-", "/registry0", true));
        QVERIFY(!etcd::isProtectedRange("/registry-", "/registry/", true));
        QVERIFY(!etcd::isProtectedRange("/registry0", {}, false));
    }

    void aStreamIsPacedAndCancelled()
    {
        ProducerServer peer;
        QVERIFY(peer.start());
        grpc::Channel channel(loopback(peer.server.port()), {});
        QByteArray firstBytes;
        auto stream = channel.open(
            "/produce", {}, [&](const QByteArray &block) { firstBytes += block[0]; },
            [](const auto &) {});
        stream->send("100");
        QTRY_COMPARE(firstBytes.size(), 100);
        QVERIFY(std::is_sorted(firstBytes.rbegin(), firstBytes.rend()));
        QVERIFY(peer.producer.lock()->pauses > 0);
        stream.reset();
        QTRY_VERIFY(peer.producer.expired());
    }

    void failuresAreDistinguished()
    {
        auto peer = std::make_unique<ProducerServer>();
        QVERIFY(peer->start());
        const quint16 port = peer->server.port();
        grpc::Channel channel(loopback(port), {.connectMs = 60'000});
        const Error unknown = callAndWait(channel, "/other", {}).error();
        QCOMPARE(grpc::statusOf(unknown), grpc::Code::Unimplemented);
        QCOMPARE(unknown.message, QString::fromUtf8("100% ü"));
        const QByteArray large(grpc::kMaxRequestBytes + 1, '0');
        QCOMPARE(
            grpc::statusOf(callAndWait(channel, "/produce", large).error()),
            grpc::Code::ResourceExhausted);
        QCOMPARE(callAndWait(channel, "/produce", "0", 20).error().code, code::deadline);
        QCOMPARE(
            grpc::statusOf(callAndWait(channel, "/produce", "flood").error()),
            grpc::Code::ResourceExhausted);
        QString ending;
        const auto stream = channel.open(
            "/produce", {}, [](const auto &) {},
            [&](const auto &result) { ending = result.error().code; });
        peer.reset();
        QTRY_COMPARE(ending, code::unknownOutcome);
        QCOMPARE(callAndWait(channel, "/other", {}).error().code, code::unreachable);
        peer = std::make_unique<ProducerServer>();
        QVERIFY(peer->start(port));
        QCOMPARE(callAndWait(channel, "/other", {}).error().code, grpc::kStatusError);
    }

    void aSilentServerIsGivenUp()
    {
        QTcpServer silent;
        QVERIFY(silent.listen(QHostAddress::LocalHost));
        grpc::Channel channel(loopback(silent.serverPort()), {.connectMs = 60'000, .pingMs = 20});
        QCOMPARE(callAndWait(channel, "/any", {}).error().code, code::unknownOutcome);
    }

    void theServiceAuditsAndFragments()
    {
        const QTemporaryDir directory;
        test::SingleStore store(directory.path());
        etcd::Service service(
            {QHostAddress(QHostAddress::LocalHost), 0}, {store.store(), store.store()}, store,
            store);
        QStringList audited;
        service.setChangeObserver([&](const http::Change &change) {
            audited += change.action + ' ' + change.target + ' ' + QString::number(change.status);
        });
        QVERIFY(service.start());
        grpc::Channel channel(loopback(service.port()), {.connectMs = 60'000, .pingMs = 60'000});
        const auto put = [&](const QByteArray &key) {
            return callAndWait(
                channel, kv::path::kPut, kv::encode(kv::PutRequest{key, QByteArray(700'000, 'v')}));
        };
        QCOMPARE(grpc::statusOf(put("/a").error()), grpc::Code::Unimplemented);
        service.setKeyspace(&store.kv());
        QVERIFY(put("/a") && put("/registry/b"));
        QCOMPARE(audited, QStringList{"v3.put /registry/b 200"});
        QVERIFY(callAndWait(
            channel, kv::path::kDeleteRange, kv::encode(kv::DeleteRangeRequest{"/", "0"})));

        std::vector<kv::WatchResponse> seen;
        const auto stream = channel.open(
            kv::path::kWatch, {},
            [&](const QByteArray &bytes) {
                seen.push_back(kv::decode<kv::WatchResponse>(bytes).value());
            },
            [](const auto &) {});
        stream->send(kv::encode(
            kv::WatchRequest{kv::WatchCreateRequest{"/", "0", 4, false, {}, true, 0, true}}));
        stream->send(kv::encode(kv::WatchRequest{{}, {}, kv::WatchProgressRequest()}));
        QTRY_COMPARE(seen.size(), size_t(4));
        QVERIFY(seen[0].created && seen[1].fragment && !seen[2].fragment);
        QCOMPARE(seen[2].events.at(0).kv.key, "/registry/b");
        QCOMPARE(seen[3].watchId, -1);
        QCOMPARE(seen[3].header.revision, 4);
    }
};

QD_TEST_MAIN(TestGrpc)
#include "tst_grpc.moc"
