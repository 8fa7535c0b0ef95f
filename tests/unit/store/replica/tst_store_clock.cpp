// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/store_clock.h"
#include "tests/support/proof.h"

#include <QTest>

using qd::store::StoreClock;

namespace {

constexpr qint64 kSecond = 1'000'000;
constexpr qint64 kNoon = 1'000'000'000 * kSecond;

} // namespace

/// How time passes for keys that end.
class TestStoreClock : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void itGoesOnFromWhatWasHeard()
    {
        StoreClock clock;
        QVERIFY(!clock.hasBegun());
        clock.heard(kNoon, 100);
        QVERIFY(clock.hasBegun());
        QCOMPARE(clock.at(100), kNoon);
        QCOMPARE(clock.at(1'600), kNoon + 3 * kSecond / 2);
    }

    void whoeverAsksOftenLosesNothing()
    {
        StoreClock clock;
        clock.heard(kNoon, 0);
        for (qint64 ms = 1; ms <= 60'000; ++ms)
            clock.heard(clock.at(ms), ms); // as a leader does with each proposal
        QCOMPARE(clock.at(60'000), kNoon + 60 * kSecond);
    }

    void newsThatTookLongDoesNotSetItBack()
    {
        StoreClock clock;
        clock.heard(kNoon, 0);
        clock.heard(kNoon + kSecond, 1'400);
        QCOMPARE(clock.at(1'400), kNoon + 7 * kSecond / 5);
        clock.heard(kNoon + 2 * kSecond, 1'900);
        QCOMPARE(clock.at(1'900), kNoon + 2 * kSecond);
    }

    void withoutNewsItStopsSoon()
    {
        StoreClock clock;
        clock.heard(kNoon, 0);
        QCOMPARE(clock.at(3'600'000), kNoon + 1'000 * StoreClock::kMostMs);
        clock.stand(3'600'000);
        QCOMPARE(clock.at(3'600'000), kNoon);
        QCOMPARE(clock.at(3'601'000), kNoon + kSecond);
    }
};

QD_TEST_MAIN(TestStoreClock)
#include "tst_store_clock.moc"
