// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/streams/attachments.h"
#include "agent/kube/streams/responders.h"
#include "shared/formats/kube/json.h"
#include "shared/net/http/server.h"
#include "shared/net/websocket/framer.h"
#include "shared/net/websocket/handshake.h"
#include "tests/support/proof.h"
#include "tests/unit/kube/streams/spdy_client.h"

#include <QPointer>
#include <QTcpServer>
#include <QTcpSocket>

using namespace qd;
using namespace qd::kube;
using namespace qd::kube::streams;

namespace {

#define WAIT_UNTIL(condition) QTRY_VERIFY_WITH_TIMEOUT(condition, 60'000)

constexpr qint64 kMiB = 1 << 20;

struct FakeProcess final : containers::Attachment {
    void write(const QByteArray &bytes) override { input += bytes; }
    void closeInput() override { isInputClosed = true; }
    void resize(int columns, int rows) override { size = {columns, rows}; }
    void setPaused(bool paused) override { isPaused = paused; }

    QByteArray input;
    QSize size;
    bool isInputClosed = false;
    bool isPaused = false;
};

/// An HTTP server for one pod, whose processes are fakes and whose ports are local, and a client.
struct Rig {
    Rig(const QByteArray &target, const QByteArray &fields, const QByteArray &firstBytes = {})
        : server([this](const auto &request, const auto &answer) { serve(request, answer); })
    {
        QVERIFY(server.listen(QHostAddress::LocalHost, 0));
        socket.setReadBufferSize(kMiB);
        socket.connectToHost(QHostAddress::LocalHost, server.port());
        socket.write("GET /" + target + " HTTP/1.1\r\nHost: a\r\n" + fields + "\r\n" + firstBytes);
    }

    void serve(const http::Request &request, const http::Answer &answer)
    {
        response = answer;
        const auto pod = parseJsonObject(R"({"spec":{"containers":[{"name":"main"}]}})");
        const QString kind = QString::fromUtf8(request.path.sliced(1));
        const StreamRequest parsed = parseRequest(*pod, kind, request.query, 0).value();
        const Opener opener = [this](const api::PodStream &target) { return open(target.port); };
        if (kind == u"log")
            return serveLog(parsed, answer, opener, owner.get());
        const auto start = kind == u"exec" ? serveExec : servePortForward;
        start(parsed, negotiate(request, parsed).value(), answer, opener, owner.get());
    }

    Task<AttachmentPtr> open(int port)
    {
        co_await sleepFor(std::chrono::milliseconds(1));
        if (port != 0)
            co_return connectToPort({}, quint16(port));
        process = new FakeProcess;
        co_return AttachmentPtr(process.data());
    }

    /// What has arrived since the last call, without the HTTP header.
    QByteArray read()
    {
        while (!head.endsWith("\r\n\r\n") && socket.canReadLine())
            head += socket.readLine();
        return head.endsWith("\r\n\r\n") ? socket.readAll() : QByteArray();
    }

    test::SpdyClient &readSpdy()
    {
        spdy.receive(read());
        return spdy;
    }

    http::Server server;
    std::unique_ptr<QObject> owner = std::make_unique<QObject>();
    http::Answer response;
    QPointer<FakeProcess> process;
    QTcpSocket socket;
    QByteArray head;
    test::SpdyClient spdy;
};

QByteArray spdyFields(const QByteArray &protocol)
{
    return "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: " + protocol +
           "\r\n";
}

QByteArray channelFields()
{
    return websocket::requestFields(websocket::makeKey(), {"v5.channel.k8s.io"});
}

} // namespace

class TestStreamSessions : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void inputBehindTheRequestIsKept()
    {
        websocket::Framer client(websocket::Framer::Role::Client);
        client.send(QByteArray("\0early", 6));
        client.send("\4{\"Width\":90,\"Height\":20}");
        client.send(QByteArray("\xff\0", 2));
        Rig rig("exec?command=a&stdin=1&tty=1", channelFields(), client.takeOutput());
        WAIT_UNTIL(rig.process && rig.process->isInputClosed);
        QCOMPARE(rig.process->input, "early");
        QCOMPARE(rig.process->size, QSize(90, 20));
        rig.response.abort(); // as for a revoked certificate
        WAIT_UNTIL(!rig.process && rig.owner->children().isEmpty());
    }

    void slowClientPausesOutput()
    {
        for (const char *target : {"log", "exec?command=a&stdout=1"}) {
            Rig rig(target, channelFields());
            WAIT_UNTIL(rig.process);
            qint64 sent = 0;
            for (; !rig.process->isPaused && sent < 32 * kMiB; sent += kMiB)
                Q_EMIT rig.process->output(QByteArray(kMiB, '#'), false);
            QVERIFY(sent <= 5 * kMiB);
            qint64 received = 0;
            const auto count = [&] { received += rig.read().count('#'); };
            connect(&rig.socket, &QTcpSocket::readyRead, rig.owner.get(), count);
            WAIT_UNTIL(received == sent && !rig.process->isPaused);
        }
    }

    void slowProcessPausesInput()
    {
        Rig rig("exec?command=a&stdin=1", spdyFields("v4.channel.k8s.io"));
        rig.socket.write(rig.spdy.open(1, {{"streamtype", "error"}}));
        rig.socket.write(rig.spdy.open(3, {{"streamtype", "stdin"}}));
        rig.socket.write(spdy::dataFrame(3, QByteArray(2 * kMiB, 'x'), spdy::kFin));
        qint64 written = 0;
        while (written < 2 * kMiB) {
            WAIT_UNTIL(
                rig.process && (rig.process->input.size() > Session::kMaxUnwrittenBytes ||
                                rig.process->isInputClosed));
            const qint64 size = std::exchange(rig.process->input, {}).size();
            QVERIFY(size <= 2 * Session::kMaxUnwrittenBytes);
            written += size;
            Q_EMIT rig.process->inputWritten(size);
        }
        QCOMPARE(written, 2 * kMiB);
    }

    void spdyErrorStreamIsNeverEmpty()
    {
        Rig rig("exec?command=a&stdout=1", spdyFields("v4.channel.k8s.io"));
        rig.socket.write(rig.spdy.open(1, {{"streamtype", "error"}}));
        rig.socket.write(rig.spdy.open(3, {{"streamtype", "stdout"}}));
        WAIT_UNTIL(rig.readSpdy().data[1] == " " && rig.process);
        rig.owner.reset();
        WAIT_UNTIL(rig.readSpdy().closed.size() == 2);
        QCOMPARE(stringAt(parseJsonObject(rig.spdy.data[1]).value(), "status"), "Failure");
    }

    void failedLogIsTruncated()
    {
        Rig rig("log", {});
        WAIT_UNTIL(rig.process);
        Q_EMIT rig.process->finished(fail(code::io, "lost"));
        WAIT_UNTIL(rig.socket.state() == QTcpSocket::UnconnectedState);
        QVERIFY(rig.read().endsWith("error: lost\n\r\n")); // and no final chunk
    }

    void forwardsAreIndependent()
    {
        QTcpServer pod;
        QVERIFY(pod.listen(QHostAddress::LocalHost));
        Rig rig("portforward", spdyFields("portforward.k8s.io"));
        const auto forward = [&rig](quint32 first, quint16 port) {
            Headers headers{{"port", QByteArray::number(port)}, {"requestid", spdy::word(first)}};
            headers["streamtype"] = "error";
            rig.socket.write(rig.spdy.open(first, headers, spdy::kFin));
            headers["streamtype"] = "data";
            rig.socket.write(rig.spdy.open(first + 2, headers));
        };
        forward(1, pod.serverPort());
        WAIT_UNTIL(pod.hasPendingConnections());
        QTcpSocket *const accepted = pod.nextPendingConnection();
        const quint16 port = pod.serverPort();
        pod.close();
        forward(5, port);
        WAIT_UNTIL(rig.readSpdy().closed == QList<quint32>({7, 5}));
        QVERIFY(rig.spdy.data[5].endsWith("connection refused"));

        accepted->write("pong");
        WAIT_UNTIL(rig.readSpdy().data[3] == "pong");
        rig.socket.write(
            spdy::controlFrame(spdy::FrameType::RstStream, spdy::word(3) + spdy::word(5)));
        WAIT_UNTIL(rig.readSpdy().closed.contains(1));
        QVERIFY(rig.spdy.data[1].isEmpty());
        WAIT_UNTIL(accepted->state() == QTcpSocket::UnconnectedState);
    }

    void uploadOutlivesTheWebSocket()
    {
        QTcpServer pod;
        QVERIFY(pod.listen(QHostAddress::LocalHost));
        websocket::Framer client(websocket::Framer::Role::Client);
        client.send(QByteArray("\0upload", 7));
        client.close();
        Rig rig(
            "portforward?ports=" + QByteArray::number(pod.serverPort()), channelFields(),
            client.takeOutput());
        WAIT_UNTIL(pod.hasPendingConnections());
        QTcpSocket *const accepted = pod.nextPendingConnection();
        WAIT_UNTIL(accepted->state() == QTcpSocket::UnconnectedState);
        QCOMPARE(accepted->readAll(), "upload");
        WAIT_UNTIL(rig.owner->children().isEmpty());
    }
};

QD_TEST_MAIN(TestStreamSessions)
#include "tst_stream_sessions.moc"
