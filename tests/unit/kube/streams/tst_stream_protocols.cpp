// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/channels.h"
#include "agent/kube/streams/engine/requests.h"
#include "agent/kube/streams/engine/spdy_server.h"
#include "shared/base/random.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"
#include "shared/net/websocket/handshake.h"
#include "tests/support/proof.h"
#include "tests/unit/kube/streams/spdy_client.h"

#include <zlib.h>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::streams;
using spdy::FrameType;
using test::SpdyClient;
using websocket::Framer;

namespace {

/// What has been sent on each stream, with markers for the other events.
using Transcript = QMap<quint32, QByteArray>;

QByteArray randomBytes(Random &random, quint64 maxSize)
{
    QByteArray bytes(qsizetype(random.below(maxSize + 1)), Qt::Uninitialized);
    std::generate(bytes.begin(), bytes.end(), [&random] { return char(random.next()); });
    return bytes;
}

QByteArrayList randomSplit(Random &random, QByteArray bytes)
{
    QByteArrayList pieces;
    while (!bytes.isEmpty()) {
        pieces.append(bytes.left(1 + qsizetype(random.below(random.below(2) == 0 ? 9 : 5000))));
        bytes.remove(0, pieces.last().size());
    }
    return pieces;
}

Transcript feed(Multiplexer &server, const QByteArrayList &pieces)
{
    Transcript seen;
    for (const QByteArray &piece : pieces) {
        const auto events = server.receive(piece);
        if (!events)
            return {{0, events.error().message.toUtf8()}};
        for (const StreamEvent &event : *events) {
            const QByteArrayList marks{
                "<open " + event.headers.value("streamtype") + '>', event.data, "<close>",
                "<reset>"};
            seen[event.stream] += marks[int(event.type)];
        }
    }
    return seen;
}

QByteArray randomSpdySession(Random &random, SpdyClient &client, Transcript &sent)
{
    QByteArray wire;
    QList<quint32> open;
    for (quint32 next = 1; next < 120; next += 2) {
        const quint64 action = open.isEmpty() ? 0 : random.below(8);
        const quint32 stream = action == 0 ? next : open[qsizetype(random.below(open.size()))];
        if (action == 0) {
            const QByteArray type = randomBytes(random, 200);
            wire += client.open(stream, {{"StreamType", type}, {"port", "80"}});
            sent[stream] += "<open " + type + '>';
            open.append(stream);
        } else if (action == 1) {
            wire += spdy::controlFrame(FrameType::RstStream, spdy::word(stream) + spdy::word(5));
            wire += spdy::dataFrame(stream, "in flight");
            sent[stream] += "<reset>";
            open.removeOne(stream);
        } else if (action == 2) {
            wire += spdy::controlFrame(FrameType(9), randomBytes(random, 20));
        } else {
            const QByteArray data = randomBytes(random, action == 3 ? 1 : 3000);
            const bool isLast = random.below(6) == 0;
            wire += spdy::dataFrame(stream, data, isLast ? spdy::kFin : 0);
            sent[stream] += data + (isLast ? "<close>" : "");
        }
    }
    return wire;
}

QString spdyError(const QByteArray &wire)
{
    const auto events = SpdyServer().receive(wire);
    return events ? QString() : events.error().message;
}

Result<StreamRequest> parse(const char *kind, const char *query)
{
    const auto pod = parseJsonObject(R"({"metadata":{"name":"web","uid":"u"},
        "spec":{"containers":[{"name":"main"}],"initContainers":[{"name":"setup"}]}})");
    return parseRequest(*pod, kind, query, 100'000);
}

} // namespace

class TestStreamProtocols : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void dictionaryIsTheStandardOne()
    {
        const QByteArray &bytes = spdy::dictionary();
        QCOMPARE(bytes.size(), 1423);
        QCOMPARE(adler32(1, reinterpret_cast<const Bytef *>(bytes.data()), 1423), 0xe3c6a7c2UL);
    }

    void spdySurvivesAnySplit()
    {
        for (quint64 seed = 0; seed < 100; ++seed) {
            SeededRandom random(seed);
            SpdyClient client;
            Transcript sent;
            const QByteArray wire = randomSpdySession(random, client, sent);
            SpdyServer plain;
            QCOMPARE(feed(plain, randomSplit(random, wire)), sent);
            client.receive(plain.takeOutput());
            QCOMPARE(client.control[FrameType::SynReply], sent.keys());

            Framer framer(Framer::Role::Client);
            for (const QByteArray &message : randomSplit(random, wire))
                framer.send(message);
            SpdyTunnel tunnel;
            QCOMPARE(feed(tunnel, randomSplit(random, framer.takeOutput())), sent);
        }
    }

    void channelsSurviveAnySplit()
    {
        for (quint64 seed = 0; seed < 50; ++seed) {
            SeededRandom random(seed);
            ChannelServer server({{Headers{{"streamtype", "a"}}}, {Headers(), "hello"}}, true);
            Framer client(Framer::Role::Client);
            Transcript sent{{0, "<open a>"}, {1, "<open >"}};
            QByteArrayList replies{"\1hello"};
            for (int i = 0; i < 20; ++i) {
                const quint32 channel = quint32(random.below(3)); // the third does not exist
                const QByteArray data = 'x' + randomBytes(random, i == 7 ? 70'000 : 300);
                client.send(char(channel) + data);
                client.ping();
                server.send(channel, data);
                if (channel < 2) {
                    sent[channel] += data;
                    replies.append(char(channel) + data);
                }
            }
            client.send(QByteArray("\xff\0", 2));
            sent[0] += "<close>";
            QCOMPARE(feed(server, randomSplit(random, client.takeOutput())), sent);
            server.finish();
            QCOMPARE(client.receive(server.takeOutput()).value(), replies);
            QVERIFY(client.isClosedByPeer());
            QVERIFY(server.receive(client.takeOutput()) && server.isClosedByPeer());
        }
    }

    void spdyRepliesToClientPingsOnly()
    {
        SpdyServer server;
        SpdyClient client;
        for (const quint32 id : {1, 2, 3})
            QVERIFY(server.receive(spdy::controlFrame(FrameType::Ping, spdy::word(id))));
        client.receive(server.takeOutput());
        QCOMPARE(client.control[FrameType::Ping], QList<quint32>({1, 3}));
    }

    void spdyLimitsItsStreams()
    {
        SpdyServer server;
        SpdyClient client;
        quint32 stream = 1;
        for (size_t i = 0; i < SpdyServer::kMaxStreams; ++i, stream += 2)
            QCOMPARE(server.receive(client.open(stream, {}))->size(), 1);
        QCOMPARE(server.receive(client.open(stream, {}))->size(), 0);
        server.close(1);
        QCOMPARE(server.receive(client.open(stream + 2, {}))->size(), 1);
        client.receive(server.takeOutput());
        QCOMPARE(client.control[FrameType::RstStream], QList<quint32>{stream});
    }

    void spdyRejectsBadFrames()
    {
        QCOMPARE(spdyError(SpdyClient().open(2, {})), "Invalid SPDY stream ID");
        QCOMPARE(
            spdyError(SpdyClient().open(1, {{"a", QByteArray(100'000, 'a')}})),
            "SPDY header block too large");
        QCOMPARE(
            spdyError(QByteArray::fromHex("8003000100ffffff")), "SPDY control frame too large");
        QCOMPARE(spdyError(QByteArray::fromHex("8002000600000000")), "Unsupported SPDY version");
        QCOMPARE(
            spdyError(spdy::controlFrame(FrameType::Ping, {})), "Truncated SPDY control frame");
        QCOMPARE(
            spdyError(spdy::controlFrame(FrameType::SynStream, QByteArray(20, '\1'))),
            "Cannot decompress a SPDY header block");
    }

    void webSocketRejectsBadFrames()
    {
        const auto errorOf = [](const char *hex) {
            const auto messages = Framer(Framer::Role::Server).receive(QByteArray::fromHex(hex));
            return messages ? QString() : messages.error().code;
        };
        QCOMPARE(errorOf("820161"), code::badInput); // not masked
        QCOMPARE(errorOf("82ff00000001000000000000000061"), code::limit);
    }

    void webSocketHandshake()
    {
        const QByteArray key = "dGhlIHNhbXBsZSBub25jZQ=="; // the example of RFC 6455
        const QByteArray fields = websocket::responseFields(key, "13", "chat").value();
        QVERIFY(fields.contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo="));
        const QByteArray head = "HTTP/1.1 101 Switching Protocols\r\n" + fields + "\r\n";
        QVERIFY(!websocket::parseResponse(head.chopped(1), key)->has_value());
        const auto parsed = websocket::parseResponse(head + "frame", key).value();
        QVERIFY(parsed && parsed->protocol == "chat" && parsed->size == head.size());
        QVERIFY(!websocket::parseResponse(head, websocket::makeKey()));
        QVERIFY(!websocket::responseFields("short", "13", {}));
    }

    void resizeMessages()
    {
        ResizeReader reader;
        QCOMPARE(reader.feed("{\"Width\":1,\"Height\":2}\n{\"Width\":100,"), QSize(1, 2));
        QCOMPARE(reader.feed("\"Height\":30}\n{\"Width\":0,\"Height\":0}"), QSize(100, 30));
        QVERIFY(!reader.feed(QByteArray(1000, ' ') + "{\"Width\":3,\"Height\":4}"));
        QCOMPARE(reader.feed("{\"Width\":5,\"Height\":6}"), QSize(5, 6));
    }

    void validRequests()
    {
        const auto exec =
            parse("exec", "command=a+b&command=&command=%26&stdout=True&tty=1&stderr");
        QCOMPARE(exec->target.command, QStringList({"a b", "", "&"}));
        QCOMPARE(exec->target.container, "main");
        QVERIFY(exec->standardOutput && !exec->standardError && !exec->target.input);
        QVERIFY(parse("attach", "command=a&stdin=true")->target.command.isEmpty());
        const auto log = parse("log", "container=setup&follow=false&sinceSeconds=40&tailLines=0");
        QVERIFY(!log->target.follow && log->target.sinceMs == 60'000 && log->target.tailLines == 0);
        QCOMPARE(parse("log", "sinceSeconds=9223372036854775807")->target.sinceMs, 0);
        QCOMPARE(parse("log", "sinceTime=1970-01-01T00%3A00%3A07Z")->target.sinceMs, 7000);
        QCOMPARE(
            parse("portforward", "ports=1,2&ports=65535")->ports, QList<quint16>({1, 2, 65535}));
    }

    void invalidRequests()
    {
        const std::tuple<const char *, const char *, int, const char *> cases[] = {
            {"log", "container=x", 400, "container x is not valid for pod web"},
            {"log", "tailLines=-1", 422, "tailLines: Invalid value: -1: must be greater than or"},
            {"log", "limitBytes=0", 422, "limitBytes: Invalid value: 0: must be greater than 0"},
            {"log", "tailLines=x", 400, "expected an integer"},
            {"log", "sinceTime=x", 400, "expected RFC 3339"},
            {"log", "sinceSeconds=1&sinceTime=2020-01-01T00:00:00Z", 422, "at most one of"},
            {"exec", "command=a", 400, "at least 1 of stdin, stdout, stderr"},
            {"exec", "stdout=1", 400, "at least one command"},
            {"exec", "stdout=1&command=a%00b", 400, "command is not valid text"},
            {"exec", "stdout=1&command=%ff", 400, "command is not valid text"},
            {"portforward", "ports=65536", 400, "invalid port"}};
        for (const auto &[kind, query, status, message] : cases) {
            const auto request = parse(kind, query);
            QVERIFY2(!request && request.error().text().contains(message), query);
            QCOMPARE(httpCodeOf(request.error()), status);
        }
    }

    void onlyExitCodeZeroIsSuccess()
    {
        QCOMPARE(stringAt(exitStatus(0, false), "status"), "Success");
        QCOMPARE(stringAt(exitStatus(3, false), "reason"), "NonZeroExitCode");
        QCOMPARE(stringAt(exitStatus(std::nullopt, false), "status"), "Failure");
        QCOMPARE(stringAt(exitStatus(fail(code::io, "lost"), true), "status"), "Failure");
    }
};

QD_TEST_MAIN(TestStreamProtocols)
#include "tst_stream_protocols.moc"
