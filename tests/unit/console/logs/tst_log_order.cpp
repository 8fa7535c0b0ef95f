// SPDX-License-Identifier: GPL-3.0-or-later
// What brings many journals into one order, and where a reader goes on. No node, no clock.
#include "console/client/logs/log_merge.h"
#include "console/client/logs/log_pages.h"
#include "console/client/logs/log_times.h"
#include "tests/support/proof.h"
#include "tests/support/systems.h"

#include <QDateTime>

using namespace qd;
using namespace qd::logs;

namespace {

JournalRecord at(qint64 us, const char *message = "")
{
    JournalRecord out;
    out.realtimeUs = us;
    out.cursor = "i=" + QByteArray::number(us, 16);
    out.fields = {{"MESSAGE", message}};
    out.size = 100;
    return out;
}

/// The times that come out now.
QList<qint64> taken(LogMerge &merge, qint64 nowMs = 0)
{
    QList<qint64> out;
    while (const auto next = merge.take(nowMs))
        out.append(next->record.realtimeUs);
    return out;
}

LogRow row(const QString &node, qint64 us)
{
    LogRow out;
    out.nodeId = out.nodeName = node;
    out.realtimeUs = us;
    out.cursor = QStringLiteral("i=%1").arg(us, 0, 16);
    return out;
}

} // namespace

class TestLogOrder : public QObject {
    Q_OBJECT
private Q_SLOTS:
    void nobodyIsOvertakenWhileHeIsBehind()
    {
        LogMerge merge;
        const int a = merge.addJournal();
        const int b = merge.addJournal();
        merge.push(a, at(10), 0);
        merge.push(a, at(30), 0);
        QCOMPARE(taken(merge), QList<qint64>());
        QCOMPARE(merge.awaited(), QList<int>{b});
        merge.push(b, at(20), 0);
        QCOMPARE(taken(merge), (QList<qint64>{10, 20}));
        merge.ended(b);
        QCOMPARE(taken(merge), QList<qint64>{30});
        QVERIFY(!merge.isOver());
        merge.ended(a);
        QVERIFY(merge.isOver());
    }

    void whoSearchesAndFindsNothingHoldsUpNobody()
    {
        LogMerge merge;
        const int a = merge.addJournal();
        const int b = merge.addJournal();
        merge.push(a, at(10), 0);
        merge.push(a, at(30), 0);
        merge.searched(b, 20);
        QCOMPARE(taken(merge), QList<qint64>{10});
        merge.searched(b, 40);
        QCOMPARE(taken(merge), QList<qint64>{30});
    }

    void whoIsAwayIsNotWaitedForAndComesLate()
    {
        LogMerge merge;
        const int a = merge.addJournal();
        const int b = merge.addJournal();
        merge.push(a, at(10), 0);
        merge.away(b);
        QCOMPARE(taken(merge), QList<qint64>{10});
        merge.behind(b);
        merge.push(b, at(5), 0);
        merge.push(a, at(20), 0);
        QCOMPARE(taken(merge), QList<qint64>{5});
        merge.push(b, at(25), 0);
        QCOMPARE(taken(merge), QList<qint64>{20});
    }

    void newLinesWaitAMomentForThoseOfOthers()
    {
        LogMerge merge;
        const int a = merge.addJournal();
        const int b = merge.addJournal();
        merge.live(a, 100);
        merge.live(b, 100);
        merge.push(a, at(120), 1'000);
        QCOMPARE(taken(merge, 1'000), QList<qint64>());
        QCOMPARE(merge.dueMs(), std::optional<qint64>(1'000 + LogMerge::kSettleMs));
        merge.push(b, at(110), 1'050);
        // b may have more from before 120.
        QCOMPARE(taken(merge, 1'050), QList<qint64>{110});
        QCOMPARE(taken(merge, 1'000 + LogMerge::kSettleMs), QList<qint64>{120});
        // What was written before the other one said that it is live, waits for nobody.
        merge.push(a, at(90), 2'000);
        QCOMPARE(taken(merge, 2'000), QList<qint64>{90});
    }

    void backwardItIsTheOtherWayRound()
    {
        LogMerge merge(true);
        const int a = merge.addJournal();
        const int b = merge.addJournal();
        for (const qint64 us : {50, 30, 10})
            merge.push(a, at(us), 0);
        for (const qint64 us : {40, 30, 20})
            merge.push(b, at(us), 0);
        merge.ended(a);
        merge.ended(b);
        QList<int> who;
        while (const auto next = merge.take(0))
            who.append(next->journal);
        QCOMPARE(who, (QList<int>{a, b, b, a, b, a})); // of one time: the reverse of forward
    }

    void ofJournalsWhoseClockJumpedEachKeepsItsOrder()
    {
        LogMerge merge;
        const int a = merge.addJournal();
        for (const qint64 us : {50, 10, 20})
            merge.push(a, at(us), 0);
        merge.ended(a);
        QCOMPARE(taken(merge), (QList<qint64>{50, 10, 20}));
    }

    void aPositionIsALineOfText()
    {
        const QString journald = QStringLiteral("s=7171;i=1;b=11;m=4e2d80;t=6462aeafa8d80;x=d8ac");
        const auto one = LogPosition::parse(journald);
        QVERIFY(one.has_value());
        QCOMPARE(one->of(QStringLiteral("anybody")).cursor, journald);
        LogPosition several;
        several.nodes = {
            {QStringLiteral("aa"), {journald, 0, false}}, {QStringLiteral("bb"), {{}, 255, false}}};
        several.others.timeUs = 16;
        const QString text = several.text();
        QCOMPARE(text, QStringLiteral("aa:%1,bb:t=ff,others:t=10").arg(journald));
        QCOMPARE(LogPosition::parse(text).value_or(LogPosition()), several);
        several.nodes.remove(QStringLiteral("bb"));
        several.others = {};
        QCOMPARE(several.text(), journald); // journalctl takes it
        for (const char *wrong : {"", "nonsense", "aa:", "aa:s=1,x", "t=xyz"})
            QVERIFY2(!LogPosition::parse(QString::fromLatin1(wrong)), wrong);
    }

    void aWindowKnowsWhereToReadOn()
    {
        const QString a = QStringLiteral("a");
        const QString b = QStringLiteral("b");
        const QString c = QStringLiteral("c");
        const QList<LogNode> nodes{{a, a, false}, {b, b, false}, {c, c, false}};
        LogPages pages;
        pages.append({row(b, 20), row(a, 30), row(b, 40)});
        const LogPosition before = pages.before(nodes);
        QCOMPARE(before.of(a).cursor, QStringLiteral("i=1e"));
        QCOMPARE(before.of(b).cursor, QStringLiteral("i=14"));
        QCOMPARE(before.of(c).timeUs, 19); // one at 20 stands after b's
        const LogPosition after = pages.after(nodes);
        QCOMPARE(after.of(a).cursor, QStringLiteral("i=1e"));
        QCOMPARE(after.of(b).cursor, QStringLiteral("i=28"));
        QCOMPARE(after.of(c).timeUs, 40); // one at 40 is still to come
        pages.dropLast(2);
        QCOMPARE(pages.before(nodes).of(a).timeUs, 20); // a's at 20 stands before b's
        QCOMPARE(pages.after(nodes).of(a).timeUs, 21);
    }

    void aPointInTimeIsReadAsSystemdReadsIt()
    {
        qputenv("TZ", qd::os::kHasWindowsFiles ? "CET-1" : "Europe/Berlin");
        constexpr qint64 kSecond = 1'000'000;
        const qint64 now =
            QDateTime(QDate(2025, 12, 17), QTime(20, 30), Qt::LocalTime).toSecsSinceEpoch() *
            kSecond;
        const auto local = [&](const char *text) {
            const auto us = parseLogTime(QString::fromLatin1(text), now);
            return us ? QDateTime::fromSecsSinceEpoch(*us / kSecond)
                            .toString(QStringLiteral("yyyy-MM-dd HH:mm:ss"))
                      : QStringLiteral("none");
        };
        const QList<std::pair<const char *, const char *>> rows{
            {"now", "2025-12-17 20:30:00"},
            {"today", "2025-12-17 00:00:00"},
            {"yesterday", "2025-12-16 00:00:00"},
            {"tomorrow", "2025-12-18 00:00:00"},
            {"10:05", "2025-12-17 10:05:00"},
            {"2025-12-01", "2025-12-01 00:00:00"},
            {"25-12-01 07:08", "2025-12-01 07:08:00"},
            {"Mon 2025-12-01 07:08:09", "2025-12-01 07:08:09"},
            {"Tue 2025-12-01 07:08:09", "none"},
            {"2025-12-01 07:08:09 UTC", "2025-12-01 08:08:09"},
            {"2025-12-01T07:08:09+0200", "2025-12-01 06:08:09"},
            {"-1h", "2025-12-17 19:30:00"},
            {"+1h 30min", "2025-12-17 22:00:00"},
            {"5min ago", "2025-12-17 20:25:00"},
            {"1h", "none"},
            {"2025-13-01", "none"},
            {"24:00", "none"},
            {"", "none"},
            {"yesterdayish", "none"},
            {"@1766000005", "2025-12-17 20:33:25"}};
        for (const auto &[text, expected] : rows)
            QCOMPARE(
                QStringLiteral("%1: %2").arg(QString::fromLatin1(text), local(text)),
                QStringLiteral("%1: %2").arg(
                    QString::fromLatin1(text), QString::fromLatin1(expected)));
        QCOMPARE(
            parseLogTime(QStringLiteral("2025-12-01 07:08:09.25 UTC"), now).value_or(0) % kSecond,
            250'000);
    }

    void prioritiesAreARange()
    {
        const auto read = [](const char *text) {
            const auto range = parsePriorities(QString::fromLatin1(text));
            return range ? QStringLiteral("%1 %2").arg(range->from).arg(range->to) : QString();
        };
        QCOMPARE(read("err"), QStringLiteral("0 3"));
        QCOMPARE(read("6"), QStringLiteral("0 6"));
        QCOMPARE(read("notice..warning"), QStringLiteral("4 5"));
        QCOMPARE(read("3..1"), QStringLiteral("1 3"));
        QCOMPARE(read("loud"), QString());
        QCOMPARE(read("err.."), QString());
    }
};

QD_TEST_MAIN(TestLogOrder)
#include "tst_log_order.moc"
