// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/offline/demo_client.h"
#include "console/models/clusters/demo_connector.h"
#include "console/models/services/service_board.h"
#include "model_watch.h"
#include "tests/support/proof.h"

using namespace qd;
using namespace qd::models;
using qd::test::ModelWatch;

namespace {

const QString kFolder = QStringLiteral("/services/apache");
const QString kFirst = kFolder + QStringLiteral("/10.0.0.1");
const QString kSecond = kFolder + QStringLiteral("/10.0.0.2");

/// The board over an invented store, and a clock that the test moves.
struct Board {
    demo::DemoClock clock;
    ServiceBoard model{clock};
    demo::DemoClient client{QStringLiteral("normal")};

    Board()
    {
        model.setFolder(kFolder);
        model.setClient(&client);
    }
    ~Board() { model.setClient(nullptr); }
    void pass(int seconds)
    {
        for (int i = 0; i < seconds; ++i) {
            clock.advance(1000);
            model.tick();
        }
    }
    QVariant at(int row, int role) const { return model.data(model.index(row), role); }
    QString state(int row) const { return at(row, ServiceBoard::StateRole).toString(); }
    QList<double> teeth(int row) const
    {
        return at(row, ServiceBoard::TeethRole).value<QList<double>>();
    }
};

} // namespace

class TestServiceBoard : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void aRenewedRegistrationIsASawTooth()
    {
        Registration seen;
        for (qint64 second = 0; second <= 50; ++second) {
            if (second % 20 == 0)
                seen.renew(30, second * 1000);
        }
        const QList<double> teeth = seen.samples(50'000);
        QCOMPARE(teeth.size(), Registration::kSamples);
        QCOMPARE(teeth.last(), 20.0);       // ten seconds after the last renewal
        QCOMPARE(teeth.at(299 - 10), 30.0); // just renewed
        QCOMPARE(teeth.at(299 - 11), 11.0); // just before
        QCOMPARE(teeth.at(299 - 51), -1.0); // nobody was there yet
        QVERIFY(!seen.isLate(50'000));
        QVERIFY(seen.isLate(63'000)); // 7 of 30 seconds
        QCOMPARE(seen.secondsLeft(90'000), 0.0);
        QVERIFY(seen.isUp()); // until the store says that it is gone
    }

    void whoeverComesAndGoesIsCounted()
    {
        Registration seen;
        seen.renew(30, 0);
        QVERIFY(seen.changes().empty()); // it was there before
        seen.end(QStringLiteral("expired"), 30'000);
        seen.end(QStringLiteral("expired"), 31'000); // it is gone only once
        seen.renew(30, 40'000);
        QCOMPARE(seen.flaps(), 1);
        QCOMPARE(seen.changes().size(), size_t(2));
        QCOMPARE(seen.changes()[0].lastedMs, 30'000);
        QCOMPARE(seen.changes()[1].lastedMs, 10'000);
        const QList<double> teeth = seen.samples(45'000);
        QCOMPARE(teeth.at(299 - 10), -1.0);
        QCOMPARE(teeth.last(), 25.0);
    }

    void renewalsWithoutAPauseLeaveNoHole()
    {
        Registration seen;
        for (qint64 ms = 0; ms <= 400'000; ms += 300)
            seen.renew(5, ms);
        QVERIFY(!seen.samples(400'000).contains(-1.0));
    }

    void theBoardFollowsTheStore()
    {
        Board board;
        QTRY_COMPARE(board.model.phase(), ServiceBoard::Ready);
        ModelWatch watch(board.model, ServiceBoard::NameRole);
        QCOMPARE(board.model.count(), 0);
        board.client.setKey(kSecond, R"({"host": "b", "port": "8081"})", 30);
        board.client.setKey(kFirst, R"({"host": "a", "port": "8080"})", 30);
        board.client.setKey(kFolder + QStringLiteral("/motd"), "for good"); // registers nobody
        QCOMPARE(watch.rows, (QStringList{QStringLiteral("10.0.0.1"), QStringLiteral("10.0.0.2")}));
        QCOMPARE(board.model.upCount(), 2);
        QCOMPARE(board.state(0), QStringLiteral("up"));
        board.pass(10);
        QCOMPARE(board.teeth(0).last(), 20.0);
        board.client.removeKey(kFirst);
        QCOMPARE(board.state(0), QStringLiteral("removed"));
        QCOMPARE(board.model.upCount(), 1);
        board.pass(5);
        board.client.setKey(kFirst, "back", 30);
        QCOMPARE(board.at(0, ServiceBoard::FlapsRole).toInt(), 1);
        board.model.setCurrentKey(kFirst);
        const QVariantList changes =
            board.model.current().value(QStringLiteral("changes")).toList();
        QCOMPARE(changes.size(), 2);
        QCOMPARE(changes[0].toMap()[QStringLiteral("lasted")].toDouble(), 5.0);
        // With its folder everybody is gone.
        board.client.removeKey(kFolder);
        QCOMPARE(board.model.upCount(), 0);
        QCOMPARE(watch.rows, watch.truth());
    }

    void whatWasThereBeforeIsRead()
    {
        Board board;
        board.client.setKey(kFirst, "a", 12);
        board.model.setClient(&board.client);
        QTRY_COMPARE(board.model.count(), 1);
        QCOMPARE(board.teeth(0).last(), 12.0);
        board.model.setFolder(QStringLiteral("services")); // as a person may write it
        QCOMPARE(board.model.folder(), QStringLiteral("/services"));
        QTRY_COMPARE(board.model.count(), 3); // postgres and queue are there, too
    }

    void aRenewalThatIsNoEventIsAskedFor()
    {
        Board board;
        QTRY_COMPARE(board.model.phase(), ServiceBoard::Ready);
        board.client.setKey(kFirst, "a", 3);
        board.pass(3); // its time is over, but the store has not said that it is gone
        QTRY_COMPARE(board.teeth(0).last(), 3.0);
        QCOMPARE(board.state(0), QStringLiteral("up"));
    }

    void whileNobodyWatchesThereIsAHole()
    {
        Board board;
        QTRY_COMPARE(board.model.phase(), ServiceBoard::Ready);
        board.client.setKey(kFirst, "a", 30);
        board.client.setKey(kSecond, "b", 30);
        board.pass(5);
        board.client.loseConnection(QStringLiteral("node-1 closed the connection"));
        QVERIFY(!board.model.errorText().isEmpty());
        board.pass(20);
        QCOMPARE(board.teeth(0).last(), -1.0);
        board.client.data().store.remove(kSecond);
        board.client.connectAgain(QStringLiteral("node-2"));
        QTRY_COMPARE(board.state(1), QStringLiteral("missing"));
        QCOMPARE(board.state(0), QStringLiteral("up"));
        QCOMPARE(board.at(0, ServiceBoard::FlapsRole).toInt(), 0);
        QVERIFY(board.model.errorText().isEmpty());
    }

    void whoWentWithTheFolderUnseenIsGone()
    {
        Board board;
        QTRY_COMPARE(board.model.phase(), ServiceBoard::Ready);
        board.client.setKey(kFirst, "a", 30);
        board.client.loseConnection(QStringLiteral("node-1 closed the connection"));
        board.client.data().store.remove(kFirst);
        board.client.data().store.remove(kFolder);
        board.client.connectAgain(QStringLiteral("node-2"));
        QTRY_COMPARE(board.state(0), QStringLiteral("missing"));
        QCOMPARE(board.model.upCount(), 0);
    }

    void whatIsLongGoneIsForgotten()
    {
        Board board;
        QTRY_COMPARE(board.model.phase(), ServiceBoard::Ready);
        board.client.setKey(kFirst, "a", 30);
        board.client.removeKey(kFirst);
        board.clock.advance(ServiceBoard::kForgetMs);
        board.model.tick();
        QCOMPARE(board.model.count(), 1);
        board.pass(1);
        QCOMPARE(board.model.count(), 0);
    }
};

QD_TEST_MAIN(TestServiceBoard)
#include "tst_service_board.moc"
