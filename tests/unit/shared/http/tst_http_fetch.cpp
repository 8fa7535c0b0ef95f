// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/blocking_exchange.h"
#include "shared/net/http/fetch.h"
#include "shared/net/http/local_listener.h"
#include "shared/net/http/network_reply.h"
#include "shared/net/http/server.h"
#include "tests/support/proof.h"

#include <QNetworkProxy>
#include <QTemporaryDir>
#include <QTest>
#include <future>

using namespace qd;
using namespace qd::http;

/// The three ways to read a whole response, against one server.
class TestHttpFetch : public QObject {
    Q_OBJECT

    static constexpr int kWaitMs = 20'000;

    void serve(const Request &request, const Answer &answer)
    {
        if (request.path == QByteArrayView("/moved"))
            return answer.send({302, "Location: /\r\n", {}});
        if (request.path == QByteArrayView("/"))
            return answer.send({404, "X-Index: 7\r\n", "hello" + request.body.toByteArray()});
        answer.begin(200, {});
        answer.part("first");
        answer.hold(std::make_shared<int>());
        m_stream = answer;
    }
    template <class T>
    Result<T> resultOf(Task<T> task)
    {
        std::optional<Result<T>> result;
        QObject owner;
        std::move(task).spawn(&owner, [&result](const Result<T> &value) { result = value; });
        if (!QTest::qWaitFor([&result] { return result.has_value(); }, kWaitMs))
            qFatal("the task did not end");
        return *result;
    }
    template <class Function>
    static auto inThread(const Function &function)
    {
        auto future = std::async(std::launch::async, function);
        while (future.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready)
            QCoreApplication::processEvents();
        return future.get();
    }
    Task<Response> post(const QByteArray &target, qsizetype maxBytes) const
    {
        const QByteArray request = formatRequest("POST", target, "h", {}, "!");
        return fetch({"127.0.0.1", m_server.port()}, request, {kWaitMs, kWaitMs, 0}, maxBytes);
    }
    Result<BlockingExchange> startGet(const QByteArray &target) const
    {
        const QByteArray request = formatRequest("GET", target, "h");
        return BlockingExchange::start(m_directory.filePath("socket"), request, kWaitMs);
    }
    QNetworkRequest requestFor(const QString &path) const
    {
        return QNetworkRequest(QUrl("http://127.0.0.1:" + QString::number(m_server.port()) + path));
    }

    QTemporaryDir m_directory;
    Answer m_stream;
    Server m_server{[this](const auto &request, const auto &answer) { serve(request, answer); }};

private Q_SLOTS:
    void initTestCase()
    {
        QVERIFY(m_server.listen(QHostAddress::LocalHost, 0));
        QVERIFY(m_server.listenLocal(m_directory.filePath("socket")));
    }
    void namesWhyALocalSocketCannotBeBound()
    {
        for (const auto &[name, cause] :
             {std::pair("socket", "in use"), std::pair("missing/socket", "No such file")}) {
            const auto opened = LocalListener::open(m_directory.filePath(name), {});
            QVERIFY(!opened);
            QVERIFY2(opened.error().text().contains(cause), qPrintable(opened.error().text()));
        }
    }
    void formatsRequests()
    {
        QCOMPARE(formatRequest("GET", "/a", {}), "GET /a HTTP/1.1\r\n\r\n");
        QCOMPARE(
            formatRequest("PUT", "/a", "h", "A: b\r\n", QByteArray()),
            "PUT /a HTTP/1.1\r\nHost: h\r\nA: b\r\nContent-Length: 0\r\n\r\n");
    }
    void fetchesUpToTheLimit()
    {
        const auto response = resultOf(post("/", 6));
        QVERIFY(response);
        QCOMPARE(response->status, 404);
        QCOMPARE(response->fields, "X-Index: 7\r\n");
        QCOMPARE(response->body, "hello!");
        for (const char *target : {"/", "/stream"}) {
            const auto tooLarge = resultOf(post(target, 4));
            QVERIFY(!tooLarge && tooLarge.error().code == code::limit);
        }
    }
    void cancellingClosesTheConnection()
    {
        m_stream = {};
        const TaskHandle task = post("/stream", 100).spawn(this, [](const auto &) {});
        QTRY_VERIFY(m_stream.isOpen());
        task.cancel();
        QTRY_VERIFY(!m_stream.isOpen());
    }
    void blockingReadsUpToTheLimit()
    {
        auto exchange = startGet("/");
        QVERIFY(exchange);
        QCOMPARE(inThread([&] { return exchange->readAll(kWaitMs, 5); }).value_or(""), "hello");
        QCOMPARE(exchange->status(), 404);
        exchange = startGet("/");
        const auto tooLarge = inThread([&] { return exchange->readAll(kWaitMs, 4); });
        QVERIFY(!tooLarge && tooLarge.error().code == code::limit);
        const auto missing = BlockingExchange::start(m_directory.filePath("none"), {}, kWaitMs);
        QVERIFY(!missing && missing.error().message == qt_error_string(ENOENT));
    }
    void blockingStreamSurvivesATimeout()
    {
        auto exchange = startGet("/stream");
        QVERIFY(exchange);
        const auto read = [&] { return exchange->read(kWaitMs); };
        QCOMPARE(inThread(read).value_or(""), "first");
        const auto silent = exchange->read(0);
        QVERIFY(!silent && silent.error().code == code::deadline);
        m_stream.part("second");
        QCOMPARE(inThread(read).value_or(""), "second");
        m_stream.abort();
        const auto cut = inThread(read);
        QVERIFY(!cut && cut.error().code == code::unreachable);
    }
    void readsANetworkReply()
    {
        QNetworkAccessManager network;
        network.setProxy(QNetworkProxy::NoProxy);
        const auto reply = resultOf(readReply(network.get(requestFor("/moved")), 5));
        QCOMPARE(reply->statusText, "HTTP 404 Not Found");
        QCOMPARE(reply->headers.value("x-index"), "7");
        QCOMPARE(reply->body, "hello");
        QCOMPARE(reply->error, QNetworkReply::ContentNotFoundError);
        QVERIFY(resultOf(readReply(network.get(requestFor("/")), 4))->isTooLarge);
        QVERIFY(resultOf(readReply(network.get(requestFor("/stream")), 4))->isTooLarge);
        QVERIFY(!resultOf(readReply(network.head(requestFor("/")), 4))->isTooLarge);
    }
};

QD_TEST_MAIN(TestHttpFetch)
#include "tst_http_fetch.moc"
