// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/etcd_api/proxy/proxy.h"
#include "tests/support/proof.h"

#include <QTcpServer>
#include <QTcpSocket>

using namespace qd;
using namespace qd::etcd;

/// A proxy before two members that die or answer as a story has it. What it does with real ones is
/// in tests/conformance/store/proxy.py.
class TestProxy : public QObject {
    Q_OBJECT

    http::Server m_one{[this](const auto &request, const auto &answer) { hear(request, answer); }};
    http::Server m_two{[this](const auto &request, const auto &answer) { hear(request, answer); }};
    std::function<void(const http::Answer &)> m_say;
    QList<Endpoint> m_members;
    QByteArrayList m_heard; ///< by either member
    std::unique_ptr<Proxy> m_proxy;

    static Endpoint placeOf(const http::Server &member)
    {
        return {QStringLiteral("http"), QStringLiteral("127.0.0.1"), member.port()};
    }
    void hear(const http::Request &request, const http::Answer &answer)
    {
        const QByteArray urls = urlsOf(m_members).join(QStringLiteral("\",\"")).toUtf8();
        if (request.path == QByteArrayView("/v2/members"))
            return answer.send({200, {}, "{\"members\":[{\"clientURLs\":[\"" + urls + "\"]}]}"});
        m_heard.append(request.methodName.toByteArray());
        m_say(answer);
    }
    void begin(const QList<Endpoint> &members, int dialMs, int writeMs = 30'000)
    {
        m_members = members;
        Proxy::Setup setup;
        setup.listen.append({QHostAddress(QHostAddress::LocalHost), 0});
        setup.failureMs = 0;
        setup.dialMs = dialMs;
        setup.writeMs = writeMs;
        m_proxy = std::make_unique<Proxy>(setup, QList<Endpoint>{placeOf(m_one)});
        QVERIFY(m_proxy->start());
        QTRY_COMPARE(m_proxy->members().size(), members.size());
        m_heard.clear();
    }
    /// The proxy's whole answer.
    QByteArray ask(const QByteArray &method)
    {
        QTcpSocket socket;
        socket.connectToHost(QHostAddress(QHostAddress::LocalHost), m_proxy->port());
        socket.write(
            method + " /v2/keys/a HTTP/1.1\r\nHost: h\r\nConnection: close\r\n"
                     "Content-Length: 0\r\n\r\n");
        const auto isOver = [&] { return socket.state() == QAbstractSocket::UnconnectedState; };
        return QTest::qWaitFor(isOver, 30'000) ? socket.readAll() : QByteArray("no end");
    }

private Q_SLOTS:
    void initTestCase()
    {
        QVERIFY(m_one.listen(QHostAddress(QHostAddress::LocalHost), 0));
        QVERIFY(m_two.listen(QHostAddress(QHostAddress::LocalHost), 0));
    }
    void init() { begin({placeOf(m_one), placeOf(m_two)}, 30'000); }
    void cleanup() { m_proxy.reset(); }

    /// The member may have done it before it died: a job would be queued twice, and who has taken a
    /// lock would hear that somebody has it.
    void aWriteThatAMemberHasTakenIsNotGivenToTheNext()
    {
        m_say = [](const http::Answer &answer) { answer.abort(); };
        for (const char *method : {"POST", "PUT", "DELETE"}) {
            m_heard.clear();
            const QByteArray answer = ask(method);
            QVERIFY2(answer.startsWith("HTTP/1.1 502 "), answer.constData());
            QCOMPARE(m_heard, QByteArrayList{method});
        }
    }
    void aReadIsAnsweredByTheNext()
    {
        m_say = [this](const http::Answer &answer) {
            if (m_heard.size() == 1)
                return answer.abort();
            answer.send(http::text(200, "there"));
        };
        const QByteArray answer = ask("GET");
        QVERIFY2(answer.startsWith("HTTP/1.1 200 "), answer.constData());
        QVERIFY(answer.endsWith("\r\n\r\nthere"));
        QCOMPARE(
            m_heard, QByteArrayList() << "GET"
                                      << "GET");
    }
    /// One that takes the connection, and is never through with its handshake.
    void aMemberThatDoesNotGreetIsNotWaitedFor()
    {
        QTcpServer silent;
        QVERIFY(silent.listen(QHostAddress(QHostAddress::LocalHost)));
        const Endpoint place{
            QStringLiteral("https"), QStringLiteral("127.0.0.1"), silent.serverPort()};
        begin({place}, 1'000);
        const QByteArray answer = ask("GET");
        QVERIFY2(answer.startsWith("HTTP/1.1 502 "), answer.constData());
    }
    void aTimeOfZeroIsNoLimit()
    {
        m_say = [](const http::Answer &answer) { answer.send(http::text(200, "there")); };
        begin({placeOf(m_one)}, 0, 0);
        const QByteArray answer = ask("GET");
        QVERIFY2(answer.startsWith("HTTP/1.1 200 "), answer.constData());
    }
    void noLengthIsMadeUpForHead()
    {
        m_say = [](const http::Answer &answer) { answer.send(http::text(200, "there")); };
        const QByteArray answer = ask("HEAD");
        QVERIFY2(answer.startsWith("HTTP/1.1 200 "), answer.constData());
        QVERIFY2(!answer.contains("Content-Length"), answer.constData());
        QVERIFY(answer.endsWith("\r\n\r\n"));
    }
};

QD_TEST_MAIN(TestProxy)
#include "tst_proxy.moc"
