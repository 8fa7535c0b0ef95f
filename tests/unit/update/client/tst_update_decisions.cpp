// SPDX-License-Identifier: GPL-3.0-or-later
// The update engine's pure parts: the schedule, the stored record and the choice of offers.
#include "agent/update/client/engine/schedule.h"
#include "agent/update/client/engine/status.h"
#include "tests/support/proof.h"

#include <QSet>

using namespace qd;
using namespace qd::update;
using namespace qd::update::client;

namespace {

constexpr qint64 kMinute = 60'000;
constexpr qint64 kHour = 60 * kMinute;

bool isNear(qint64 value, qint64 expected, qint64 spread)
{
    return qAbs(value - expected) <= spread;
}

} // namespace

class TstUpdateDecisions : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void checksAfterTenMinutesThenHourly()
    {
        QD_PROVES("U115");
        SeededRandom random(1);
        Schedule schedule(random);
        QSet<qint64> delays;
        for (int i = 0; i < 200; ++i) {
            QVERIFY(isNear(schedule.firstDelay(false), 10 * kMinute, kMinute));
            const qint64 delay = schedule.nextDelay({}, 0);
            QVERIFY(isNear(delay, kHour, 5 * kMinute));
            delays.insert(delay);
        }
        QVERIFY(delays.size() > 150);
    }

    void obeysTheServer()
    {
        QD_PROVES("U116");
        SeededRandom random(2);
        Schedule schedule(random);
        for (const int hours : {2, 4, 4})
            QVERIFY(isNear(schedule.nextDelay({.isOverloaded = true}, 0), hours * kHour, 300'000));
        QVERIFY(isNear(schedule.nextDelay({}, 0), kHour, 5 * kMinute));
        QVERIFY(isNear(schedule.nextDelay({.pollIntervalSeconds = 120}, 0), 2 * kMinute, 10'000));
        QVERIFY(
            isNear(schedule.nextDelay({.pollIntervalSeconds = INT_MAX}, 0), 4 * kHour, 300'000));
    }

    void backsOffFromABadFile()
    {
        SeededRandom random(3);
        Schedule schedule(random);
        for (const int days : {1, 2, 4, 8, 16, 16}) {
            schedule.backOff("2.0.0", 0);
            QVERIFY(schedule.isBackedOff("2.0.0", (days * 24 - 7) * kHour));
            QVERIFY(!schedule.isBackedOff("2.0.0", (days * 24 + 7) * kHour));
            QVERIFY(!schedule.isBackedOff("3.0.0", 0));
        }
    }

    void aServerThatAnnouncesEveryCheckCausesNoLoop()
    {
        SeededRandom random(4);
        Schedule schedule(random);
        int checks = 0;
        qint64 now = 0;
        for (; now < kHour; ++checks) {
            schedule.nextDelay({.isOwnServer = true}, now);
            now += schedule.offerDelay(now);
        }
        QVERIFY2(checks < 80, qPrintable(QString::number(checks)));
        QVERIFY(schedule.offerDelay(now) < 200); // a later announcement is acted on at once
    }

    void downgradesOnlyOnPurpose()
    {
        QD_PROVES("U88");
        Status status;
        status.version = "607.0.0";
        Settings own;
        Settings other;
        other.server = "http://127.0.0.1/v1/update/";
        QVERIFY(mayInstall(status, other, {.version = "1000.0.0"}));
        QVERIFY(!mayInstall(status, own, {.version = "607.0.0", .isDowngrade = true}));
        QVERIFY(!mayInstall(status, own, {.version = "99.0.0"}));
        QVERIFY(mayInstall(status, own, {.version = "99.0.0", .isDowngrade = true}));
        QVERIFY(!mayInstall(status, other, {.version = "99.0.0", .isDowngrade = true}));
        other.allowDowngrade = true;
        QVERIFY(mayInstall(status, other, {.version = "99.0.0"}));
    }

    void readsFormatOne()
    {
        const QByteArray json = R"({"version": 1, "firstVersion": "1.0.0", "goodVersion": "2.0.0",
            "skippedVersions": ["3.0.0"], "rolledBackVersion": "3.0.0", "rollbackReason": "r",
            "target": {"version": "4.0.0", "headerSha256": "ab", "syncedBytes": 7, "staged": true,
                       "healthError": "h"},
            "report": {"result": 0, "errorCode": 54, "previousVersion": "3.0.0", "message": "m"}})";
        const Record expected{"1.0.0", "2.0.0", {"4.0.0", "ab", 7, true, "h"},       {"3.0.0"},
                              "3.0.0", "r",     omaha::Event{3, 0, 54, "3.0.0", "m"}};
        QVERIFY(parseRecord(json).value_or(Record()) == expected);
        QCOMPARE(parseRecord(R"({"version": 2})").error().code, code::unsupported);

        SeededRandom random(5);
        for (int i = 0; i < 2'000; ++i) {
            QByteArray mutated = json;
            mutated[qsizetype(random.below(json.size()))] = char(random.next());
            if (const auto record = parseRecord(mutated))
                QVERIFY(parseRecord(encodeRecord(*record)).value_or(Record()) == *record);
        }
    }
};

QD_TEST_MAIN(TstUpdateDecisions)
#include "tst_update_decisions.moc"
