// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/engine/spdy_server.h"
#include "console/client/kube/spdy_channels.h"
#include "tests/support/proof.h"

using qd::kube::streams::SpdyServer;
using qd::kube::streams::StreamEvent;
using qd::kubeclient::Request;
using qd::kubeclient::SpdyChannels;

class TestSpdyChannels : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void execChannelsBecomeStreams()
    {
        SpdyChannels client(
            Request{.query = {{"stdin", "true"}, {"stdout", "true"}, {"tty", "true"}}});
        SpdyServer server;
        QMap<QByteArray, quint32> streams;
        const auto opened = server.receive(client.takeOutput());
        for (const StreamEvent &event : opened.value())
            streams.insert(event.headers.value("streamtype"), event.stream);
        QCOMPARE(streams.keys().join(' '), "error resize stdin stdout");
        QVERIFY(!client.isOpen());
        QVERIFY(client.receive(server.takeOutput()) && client.isOpen());

        client.send(QByteArray("\0in", 3));
        client.send(QByteArray("\xff\0", 2));
        const auto events = server.receive(client.takeOutput()).value();
        QCOMPARE(events.size(), 2);
        QVERIFY(events[0].stream == streams["stdin"] && events[0].data == "in");
        QVERIFY(events[1].stream == streams["stdin"] && events[1].type == StreamEvent::Type::Close);

        server.heartbeat();
        const QByteArray ping = server.takeOutput();
        QVERIFY(client.receive(ping) && client.takeOutput() == ping && !client.isClosedByPeer());

        server.send(streams["stdout"], "out");
        server.send(streams["error"], "{}");
        server.finish();
        QByteArrayList messages;
        for (const char byte : server.takeOutput())
            messages += client.receive(QByteArray(1, byte)).value();
        QCOMPARE(messages.join(), "\1out\3{}");
        QVERIFY(client.isClosedByPeer());
    }

    void oversizedTruncatedAndRefusingFramesAreErrors()
    {
        for (const char *frame :
             {"00000001 00ffffff", "80030002 00000001 00", "80030003 00000008 00000001 00000003"})
            QVERIFY2(!SpdyChannels(Request()).receive(QByteArray::fromHex(frame)), frame);
    }
};

QD_TEST_MAIN(TestSpdyChannels)
#include "tst_spdy_channels.moc"
