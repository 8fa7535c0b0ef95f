// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/docker/connection.h"
#include "agent/containers/docker/owners.h"
#include "agent/containers/docker/wire.h"
#include "tests/support/proof.h"

#include <QJsonDocument>
#include <QLocalServer>
#include <QLocalSocket>
#include <QRandomGenerator>
#include <QTemporaryDir>
#include <QtEndian>

using namespace qd;
using namespace qd::docker;

namespace {

QJsonObject jsonObject(const char *text)
{
    return QJsonDocument::fromJson(QByteArray(text).replace('\'', '"')).object();
}

ClientProcess clientProcess(qint32 pid, const QString &unit, const QString &line, int second = 0)
{
    return {
        pid, QDateTime::fromSecsSinceEpoch(second), unit,
        parseClientCommand(line.split(u' ')).value_or(ClientCommand())};
}

/// Responds to each request with the next of its responses, and closes the connection after the
/// last.
class ScriptedDaemon : public QLocalServer {
public:
    explicit ScriptedDaemon(const QByteArrayList &responses)
        : m_responses(responses)
    {
        listen(m_directory.filePath(QStringLiteral("docker.sock")));
        connect(this, &QLocalServer::newConnection, this, [this] {
            QLocalSocket *socket = nextPendingConnection();
            connect(socket, &QLocalSocket::readyRead, socket, [this, socket] {
                socket->readAll();
                if (m_responses.isEmpty())
                    return;
                socket->write(m_responses.takeFirst());
                if (m_responses.isEmpty())
                    socket->disconnectFromServer();
            });
        });
    }

private:
    QTemporaryDir m_directory;
    QByteArrayList m_responses;
};

Result<QJsonValue> callOnce(Connection &connection)
{
    QObject owner;
    std::optional<Result<QJsonValue>> result;
    connection.call(Request("GET", QStringLiteral("/x"))).spawn(&owner, [&](const auto &done) {
        result = done;
    });
    (void)QTest::qWaitFor([&] { return result.has_value(); }, 60'000);
    return result.value_or(fail(code::internal, QStringLiteral("no result")));
}

} // namespace

class TestDocker : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void framesSurviveAnySplit()
    {
        for (quint32 seed = 1; seed <= 200; ++seed) {
            QRandomGenerator random(seed);
            QByteArray stream;
            std::array<QByteArray, 2> sent;
            for (int frame = 0; frame < 20; ++frame) {
                const int channel = random.bounded(2);
                const QByteArray payload(random.bounded(40), char(random.bounded(256)));
                QByteArray header(8, '\0');
                header[0] = char(channel + 1);
                qToBigEndian(quint32(payload.size()), header.data() + 4);
                stream += header + payload;
                sent[channel] += payload;
            }
            FrameDecoder decoder;
            std::array<QByteArray, 2> received;
            while (!stream.isEmpty()) {
                const int size = random.bounded(1, 30);
                const auto chunks = decoder.feed(stream.left(size));
                QVERIFY(chunks);
                for (const auto &chunk : *chunks)
                    received[chunk.isStandardError] += chunk.bytes;
                stream.remove(0, size);
            }
            QVERIFY2(
                received == sent && !decoder.isInsideFrame(), qPrintable(QString::number(seed)));
        }
        QVERIFY(!FrameDecoder().feed("plain text"));
    }

    void linesAreJoinedAndLimited()
    {
        LineDecoder decoder;
        QCOMPARE(decoder.feed("{\"a\":1}\r\n\n{\"a\"")->size(), 1);
        QCOMPARE(decoder.feed(":2}\n")->first()[u"a"].toInt(), 2);
        QVERIFY(decoder.feed(QByteArray(kMaxLineBytes, ' ')));
        QCOMPARE(decoder.feed("x").error().code, code::limit);
        QCOMPARE(LineDecoder().feed(QByteArray(200, '[') + '\n').error().code, code::limit);
        QCOMPARE(LineDecoder().feed("{\n").error().code, code::corrupt);
    }

    void pullProgressSumsLayers()
    {
        PullProgress progress;
        progress.add(jsonObject(
            "{'status':'Downloading','id':'a','progressDetail':{'current':5,'total':10}}"));
        progress.add(jsonObject(
            "{'status':'Downloading','id':'b','progressDetail':{'current':1,'total':20}}"));
        progress.add(jsonObject("{'status':'Download complete','id':'a'}"));
        const auto last = progress.add(jsonObject(
            "{'status':'Extracting','id':'a','progressDetail':{'current':2,'total':10}}"));
        QCOMPARE(last.doneBytes, 11);
        QCOMPARE(last.totalBytes, 30);
        QCOMPARE(
            checkProgressLine(jsonObject("{'error':'write x: no space left on device'}"))
                .error()
                .code,
            code::noSpace);
    }

    void countersLeaveOutCacheAndTheNodesLimit()
    {
        const QJsonObject stats = jsonObject(
            "{'cpu_stats':{'cpu_usage':{'total_usage':7000}},'pids_stats':{'current':3},"
            "'memory_stats':{'usage':100,'limit':4096,'stats':{'inactive_file':30}},"
            "'networks':{'a':{'rx_bytes':1,'tx_bytes':2},'b':{'rx_bytes':10,'tx_bytes':20}}}");
        const auto counters = countersFromStats(stats, 4096);
        QCOMPARE(
            (QList<qint64>{
                counters.cpuUs, counters.memoryBytes, counters.memoryLimitBytes,
                counters.receivedBytes, counters.sentBytes, counters.processes}),
            (QList<qint64>{7, 70, 0, 11, 22, 3}));
        QCOMPARE(countersFromStats(stats, 8192).memoryLimitBytes, 4096);
    }

    void credentialsGoOnlyToTheirRegistry()
    {
        const QJsonObject config =
            jsonObject("{'auths':{'https://index.docker.io/v1/"
                       "':{'auth':'aHViOng='},'r.test:5000':{'auth':'bWU6YTpi'}}}");
        const auto login = [&](const char *image) {
            const QByteArray header = registryAuth(config, QLatin1String(image));
            const auto json = QJsonDocument::fromJson(
                QByteArray::fromBase64(header, QByteArray::Base64UrlEncoding));
            return QString(json[u"username"].toString() + u' ' + json[u"password"].toString());
        };
        QCOMPARE(login("team/app"), u"hub x");
        QCOMPARE(login("r.test:5000/app:1"), u"me a:b");
        QCOMPARE(login("r.test/app"), u" ");
        QCOMPARE(withDefaultTag("r.test:5000/app"), u"r.test:5000/app:latest");
        QCOMPARE(withDefaultTag("app@sha256:00"), u"app@sha256:00");
    }

    void clientCommandLines_data()
    {
        QTest::addColumn<QString>("line");
        QTest::addColumn<QString>("expected"); // containers|image|command
        QTest::newRow("name") << "docker run --rm --name a -p 1:2 img"
                              << "a||";
        QTest::newRow("equals") << "docker -H unix:///s container create --name=a img"
                                << "a||";
        QTest::newRow("bundled") << "docker run -itp 80 -p81 -a stdout img x"
                                 << "|img|x";
        QTest::newRow("the program's option") << "docker run img etcd --name b"
                                              << "|img|etcd --name b";
        QTest::newRow("a value") << "docker run -e --name img"
                                 << "|img|";
        QTest::newRow("start") << "docker start -a --attach a b"
                               << "a b||";
        QTest::newRow("exec") << "docker exec a run"
                              << "";
        QTest::newRow("bare") << "docker"
                              << "";
    }
    void clientCommandLines()
    {
        QFETCH(QString, line);
        const auto command = parseClientCommand(line.split(u' '));
        QString found;
        if (command)
            found = command->containers.join(u' ') + u'|' + command->image + u'|' +
                    command->command.join(u' ');
        QTEST(found, "expected");
    }

    void theInnermostServiceOwnsAProcess()
    {
        QCOMPARE(
            serviceFromCgroups("4:cpu:/x.service\n1:name=systemd:/system.slice/a@1.service\n"),
            u"a@1.service");
        QCOMPARE(
            serviceFromCgroups("0::/system.slice/unitd.service/_cpu.service/sub\n"),
            u"cpu.service");
        QCOMPARE(serviceFromCgroups("0::/user.slice/user@0.service/app.slice/shell.scope\n"), u"");
        QCOMPARE(serviceFromCgroups("0::/../../ssh.service\n"), u"");
    }

    void anAmbiguousClientOwnsNothing()
    {
        const QJsonObject inspect = jsonObject("{'Id':'0123456789abcdef','Name':'/"
                                               "web','Created':'1970-01-01T00:00:10.123456789Z',"
                                               "'"
                                               "Config':{'Image':'img','Cmd':['x']}}");
        const auto owner = [&](const QList<ClientProcess> &clients,
                               const QSet<qint32> &taken = {}) {
            const ClientProcess *client = findClient(inspect, clients, taken);
            return client ? client->unit : QString();
        };
        const ClientProcess first = clientProcess(1, "a", "docker run img x");
        const ClientProcess second = clientProcess(2, "b", "docker run img");
        QCOMPARE(owner({first}), u"a");
        QCOMPARE(owner({first, second}), u"");
        QCOMPARE(owner({first, second}, {1}), u"b");
        QCOMPARE(owner({first, clientProcess(3, "late", "docker run img x", 11)}), u"a");
        QCOMPARE(owner({clientProcess(3, "other", "docker run img y")}), u"");
        QCOMPARE(
            owner({first, clientProcess(3, "named", "docker start -a 0123456789ab")}), u"named");
    }

    void aConnectionServesSeveralRequests()
    {
        ScriptedDaemon daemon(
            {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n[]\r\n0\r\n",
             "\r\nHTTP/1.1 409 Conflict\r\nContent-Length: 18\r\n\r\n{\"message\":\"busy\"}",
             "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{}"});
        auto connection = Connection::open(daemon.fullServerName());
        QVERIFY(connection);
        QVERIFY(callOnce(*connection).value_or(QJsonValue()).isArray());
        const auto refused = callOnce(*connection);
        QCOMPARE(refused.error().code, code::conflict);
        QCOMPARE(refused.error().message, u"busy");
        QCOMPARE(callOnce(*connection).error().code, code::unreachable);
    }

    void oversizedAndMissingResponsesFail()
    {
        ScriptedDaemon large({"HTTP/1.1 200 OK\r\n\r\n" + QByteArray(kMaxResponseBytes + 1, ' ')});
        auto connection = Connection::open(large.fullServerName());
        QCOMPARE(callOnce(*connection).error().code, code::limit);
        ScriptedDaemon silent({});
        connection = Connection::open(silent.fullServerName());
        connection->setTimeout(std::chrono::milliseconds(50));
        QCOMPARE(callOnce(*connection).error().code, code::deadline);
    }
};

QD_TEST_MAIN(TestDocker)
#include "tst_docker.moc"
