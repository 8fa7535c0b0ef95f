// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/exchange.h"
#include "tests/support/proof.h"
#include "tests/unit/shared/http/talk.h"

#include <QDeadlineTimer>
#include <algorithm>

using namespace qd;
using namespace qd::http;
using qd::test::DeafTalk;
using qd::test::Talk;

namespace {

/// As a round of the event loop that has much to do.
void beBusyFor(int ms)
{
    const QDeadlineTimer end(ms);
    while (!end.hasExpired()) {
    }
}

/// A handler that has the same answer for everybody, and counts them.
auto answering(const QByteArray &body, int &asked)
{
    return [body, &asked](const Request &, const Answer &answer) {
        ++asked;
        answer.send({200, {}, body});
    };
}

constexpr qsizetype kPart = 256 * 1024;
constexpr int kParts = 200; // 50 MiB: more than any socket takes

/// Numbered parts, as many as there are and as fast as they are taken.
class Feeder {
public:
    Feeder()
        : m_server([this](const Request &, const Answer &answer) { begin(answer); }, limits())
    {
        if (!m_server.listen(QHostAddress::LocalHost, 0))
            qWarning("cannot listen");
    }

    const Server &server() const { return m_server; }
    int fed() const { return m_fed; }
    int pauses() const { return m_pauses; }
    static QByteArray part(int number)
    {
        return QByteArray::number(number).rightJustified(8, '0') + QByteArray(kPart - 8, 'p');
    }

private:
    static Limits limits()
    {
        Limits out;
        out.pacedBytes = 1024 * 1024;
        out.unsentBytes = 4 * 1024 * 1024;
        return out;
    }
    void begin(const Answer &answer)
    {
        answer.begin(200, {});
        feed(answer);
    }
    void feed(const Answer &answer)
    {
        while (m_fed < kParts) {
            if (answer.part(part(m_fed++)))
                continue;
            ++m_pauses;
            return answer.whenRoom([this, answer] { feed(answer); });
        }
        answer.end();
    }

    Server m_server;
    int m_fed = 0;
    int m_pauses = 0;
};

} // namespace

/// Whoever feeds an answer part by part goes at the pace of its reader, over however many stations.
class TestHttpPace : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void whoFeedsASlowReaderWaitsAndThenGoesOn()
    {
        Feeder feeder;
        DeafTalk deaf(feeder.server());
        deaf.get("/");
        QTRY_VERIFY(feeder.pauses() > 0);
        QVERIFY(feeder.fed() < kParts);
        // From here on it reads, and has everything, in order.
        Talk reader(deaf.take());
        QTRY_VERIFY(reader.got.endsWith("0\r\n\r\n"));
        QVERIFY(feeder.pauses() > 5);
        qsizetype at = 0;
        for (int number = 0; number < kParts; ++number) {
            at = reader.got.indexOf(Feeder::part(number).first(8), at);
            QVERIFY(at > 0);
            QCOMPARE(reader.got.mid(at, kPart), Feeder::part(number));
            at += kPart;
        }
        QVERIFY(reader.got.size() < (kParts + 1) * kPart);
    }

    /// Some bytes a request would fill the memory.
    void whoAsksWithoutReadingIsAnsweredNoFurther()
    {
        constexpr int kAsked = 1'000;
        int answered = 0;
        Server server(answering(QByteArray(50'000, 'x'), answered));
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        DeafTalk deaf(server);
        for (int i = 0; i < kAsked; ++i)
            deaf.get("/");
        QTRY_VERIFY(answered > 0);
        Talk other(server);
        other.get("/");
        QTRY_COMPARE(other.answers(), 1);
        QVERIFY(answered < kAsked / 2); // what the sockets hold
        Talk reader(deaf.take());
        QTRY_COMPARE_WITH_TIMEOUT(reader.answers(), kAsked, 30'000);
        QCOMPARE(answered, kAsked + 1);
    }

    void ofManyWhoDoNotReadTheOldestGo()
    {
        const QByteArray large(32 * 1024 * 1024, 'l'); // more than any socket takes
        Limits limits;
        limits.unreadMs = 100;
        limits.unreadBytes = 80 * 1024 * 1024;
        int asked = 0;
        Server server(answering(large, asked), limits);
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        std::vector<std::unique_ptr<DeafTalk>> deaf;
        for (int i = 0; i < 5; ++i) {
            deaf.push_back(std::make_unique<DeafTalk>(server));
            deaf.back()->get("/");
        }
        QTRY_COMPARE(asked, 5);
        QTRY_COMPARE(server.connections(), 2);
        QCOMPARE(server.unreadEnded(), quint64(3));
        // Those two have everything once they read.
        std::vector<std::unique_ptr<Talk>> readers;
        for (const auto &each : deaf)
            readers.push_back(std::make_unique<Talk>(each->take()));
        const auto whole = [&] {
            return std::count_if(readers.begin(), readers.end(), [&](const auto &each) {
                return each->got.size() > large.size();
            });
        };
        QTRY_COMPARE_WITH_TIMEOUT(whole(), 2, 30'000);
        QCOMPARE(server.unreadEnded(), quint64(3));
    }

    void whoReadsIsServedWhileOthersDoNot()
    {
        const QByteArray large(32 * 1024 * 1024, 'l');
        Limits limits;
        limits.unreadMs = 100;
        limits.unreadBytes = 1024 * 1024;
        int asked = 0;
        Server server(answering(large, asked), limits);
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        DeafTalk first(server);
        DeafTalk second(server);
        first.get("/");
        second.get("/");
        QTRY_COMPARE(asked, 2);
        Talk reader(server);
        reader.get("/");
        QTRY_VERIFY_WITH_TIMEOUT(reader.got.size() > large.size(), 30'000);
        QTRY_VERIFY(server.connections() <= 2); // one alone may take its time
        QVERIFY(reader.isOpen());
    }

    /// Timers wait until a round of the event loop is over; the memory does not.
    void manyAnswersInOneRoundAreBoundedToo()
    {
        const QByteArray large(32 * 1024 * 1024, 'l');
        Limits limits;
        limits.unreadMs = 20;
        limits.unreadBytes = 80 * 1024 * 1024;
        std::vector<Answer> answers;
        Server server(
            [&](const Request &, const Answer &answer) { answers.push_back(answer); }, limits);
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        std::vector<std::unique_ptr<DeafTalk>> deaf;
        for (int i = 0; i < 12; ++i) {
            deaf.push_back(std::make_unique<DeafTalk>(server));
            deaf.back()->get("/");
        }
        QTRY_COMPARE(answers.size(), deaf.size());
        for (const Answer &answer : answers) {
            answer.send({200, {}, large});
            beBusyFor(25);
        }
        QVERIFY(server.connections() < qsizetype(deaf.size()));
        QCOMPARE(server.unreadEnded(), quint64(qsizetype(deaf.size()) - server.connections()));
    }

    /// What comes after a long silence waits for the next round, in which its connection is looked
    /// at: the client has had no chance to take it.
    void aStreamThatWasSilentForLongIsNoStalledOne()
    {
        Limits limits;
        limits.stalledMs = 100; // so the server looks each 25 ms
        std::vector<Answer> answers;
        Server server(
            [&](const Request &, const Answer &answer) {
                answer.begin(200, {});
                answers.push_back(answer);
            },
            limits);
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        Talk talk(server);
        talk.get("/");
        QTRY_COMPARE(talk.answers(), 1);
        beBusyFor(200);
        answers[0].part("at last");
        QTRY_VERIFY(talk.got.endsWith("at last\r\n"));
        QVERIFY(talk.isOpen());
    }

    void thereIsRoomAtOnceForWhoReads()
    {
        std::vector<Answer> answers;
        Server server([&](const Request &, const Answer &answer) {
            answer.begin(200, {});
            answers.push_back(answer);
        });
        QVERIFY(server.listen(QHostAddress::LocalHost, 0).has_value());
        Talk talk(server);
        talk.get("/");
        QTRY_COMPARE(answers.size(), size_t(1));
        QVERIFY(answers[0].part("x"));
        int told = 0;
        answers[0].whenRoom([&told] { ++told; });
        QCOMPARE(told, 0); // never from inside the call
        QTRY_COMPARE(told, 1);
        answers[0].whenRoom([&told] { ++told; });
        answers[0].end(); // nobody waits for an answer that is complete
        talk.get("/next");
        QTRY_COMPARE(answers.size(), size_t(2));
        QCOMPARE(told, 1);
    }

    /// A proxy is such a station: it must not take in what its own client does not take.
    void anExchangeThatPausesMakesItsServerWait()
    {
        Feeder feeder;
        QByteArray got;
        bool ended = false;
        bool whole = false;
        Exchange *running = nullptr;
        Exchange::Ears ears;
        ears.part = [&](const QByteArray &part) {
            if (got.isEmpty())
                running->pause();
            got += part;
        };
        ears.end = [&](const Result<void> &how) {
            ended = true;
            whole = how.has_value();
        };
        Exchange exchange(
            {QStringLiteral("127.0.0.1"), feeder.server().port()},
            "GET / HTTP/1.1\r\nHost: h\r\n\r\n", {}, ears);
        running = &exchange;
        QTRY_VERIFY(!got.isEmpty() && feeder.pauses() > 0);
        QVERIFY(feeder.fed() < kParts);
        QVERIFY(!ended);
        exchange.resume();
        QTRY_VERIFY(ended);
        QVERIFY(whole);
        QCOMPARE(got.size(), kParts * kPart);
        QVERIFY(got.endsWith(Feeder::part(kParts - 1)));
    }

    /// What had come before its server was lost is still told.
    void aPausedExchangeLosesNothingWhenItsServerGoes()
    {
        std::vector<Answer> answers;
        auto server = std::make_unique<Server>([&](const Request &, const Answer &answer) {
            answer.begin(200, {});
            answer.part("first");
            answers.push_back(answer);
        });
        QVERIFY(server->listen(QHostAddress::LocalHost, 0).has_value());
        QByteArray got;
        int ended = 0;
        Exchange *running = nullptr;
        Exchange::Ears ears;
        ears.part = [&](const QByteArray &part) {
            if (got.isEmpty())
                running->pause();
            got += part;
        };
        ears.end = [&](const Result<void> &) { ++ended; };
        Exchange exchange(
            {QStringLiteral("127.0.0.1"), server->port()}, "GET / HTTP/1.1\r\nHost: h\r\n\r\n", {},
            ears);
        running = &exchange;
        QTRY_COMPARE(got, QByteArray("first"));
        answers[0].part("second");
        answers[0].end();
        QTRY_COMPARE(server->connections(), 1);
        server.reset();
        QCOMPARE(ended, 0);
        exchange.resume();
        QTRY_COMPARE(ended, 1);
        QCOMPARE(got, QByteArray("firstsecond"));
    }
};

QD_TEST_MAIN(TestHttpPace)
#include "tst_http_pace.moc"
